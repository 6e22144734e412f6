#include "src/io/log_signals.h"

#include <signal.h>

#include "src/base/log.h"

void log_signals_ignore(void)
{
	(void)signal(SIGUSR1, SIG_IGN); /* can't fail */
	(void)signal(SIGUSR2, SIG_IGN);
}

static void on_signal(uv_signal_t *handle, int number)
{
	struct log_signals *signals = handle->data;

	log_step_level(number == SIGUSR1);
	if (signals->on_change)
		signals->on_change(signals->data);
}

void log_signals_watch(struct log_signals *signals, struct loop *loop)
{
	for (int i = 0; i < 2; i++) {
		uv_signal_t *handle = &signals->handles[i];

		/* These fail for a bad number only. */
		(void)uv_signal_init(&loop->uv, handle);
		(void)uv_signal_start(handle, on_signal, i == 0 ? SIGUSR1 : SIGUSR2);
		handle->data = signals;
		uv_unref((uv_handle_t *)handle);
	}
}

void log_signals_close(struct log_signals *signals)
{
	for (int i = 0; i < 2; i++)
		uv_close((uv_handle_t *)&signals->handles[i], NULL);
	log_signals_ignore(); /* libuv has restored the default action */
}
