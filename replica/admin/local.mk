noinst_LIBRARIES += replica/admin/libadmin.a
replica_admin_libadmin_a_SOURCES = \
	%D%/access.c %D%/access.h \
	%D%/commands.c %D%/commands.h \
	%D%/commands_clients.c \
	%D%/commands_lists.c \
	%D%/commands_server.c \
	%D%/commands_shed.c \
	%D%/events.c %D%/events.h \
	%D%/html.c %D%/html.h \
	%D%/json.c %D%/json.h \
	%D%/monitor.c %D%/monitor.h \
	%D%/page.c %D%/page.h \
	%D%/page_charts.c \
	%D%/page_members.c \
	%D%/page_history.c \
	%D%/page_load.c \
	%D%/page_overview.c \
	%D%/page_sessions.c \
	%D%/page_style.c \
	%D%/page_tree.c \
	%D%/page_znode.c \
	%D%/per_namespace.c %D%/per_namespace.h \
	%D%/prometheus.c %D%/prometheus.h \
	%D%/ranking.c %D%/ranking.h \
	%D%/routes.c %D%/routes.h \
	%D%/refusal.c %D%/refusal.h \
	%D%/request.c %D%/request.h \
	%D%/task.c %D%/task.h \
	%D%/trend.c %D%/trend.h \
	%D%/view.h \
	%D%/warnings.c %D%/warnings.h
