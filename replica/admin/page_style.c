/* The style sheet of all pages. Color is never the only sign of a state: a word says it, too. */
#include "replica/admin/page.h"

static const char colors[] =
	":root{color-scheme:light dark;--back:#f5f6f8;--card:#fff;--text:#1b1f24;--dim:#59636e;"
	"--line:#dde1e6;--link:#0a58ca;--good:#17753a;--good-back:#e6f5ea;--warn:#8a5700;"
	"--warn-back:#fff3d4;--bad:#b42318;--bad-back:#fde8e6;--unknown-back:#e9ecf0}\n"
	"@media(prefers-color-scheme:dark){:root{--back:#111418;--card:#1a1f25;--text:#e4e7eb;"
	"--dim:#9aa4b0;--line:#2e353e;--link:#7ab3ff;--good:#5fd37c;--good-back:#14291c;"
	"--warn:#f0bb4b;--warn-back:#30260f;--bad:#ff8d80;--bad-back:#3a1a18;"
	"--unknown-back:#252b33}}\n"
	".good{--tone:var(--good);--tint:var(--good-back)}"
	".warn{--tone:var(--warn);--tint:var(--warn-back)}"
	".bad{--tone:var(--bad);--tint:var(--bad-back)}"
	".unknown{--tone:var(--dim);--tint:var(--unknown-back)}.dim{color:var(--dim)}\n";

static const char frame[] =
	"*{box-sizing:border-box}html{scrollbar-gutter:stable}"
	"body{margin:0 auto;max-width:72rem;padding:1rem 1.5rem;background:var(--back);"
	"color:var(--text);font:15px/1.5 system-ui,sans-serif;overflow-wrap:anywhere}"
	"a{color:var(--link);text-decoration:none}a:hover,p a{text-decoration:underline}"
	"p{margin:.5rem 0}h1{font-size:1.05rem;margin:0}h1 span{font-weight:400}"
	"h2{font-size:1.05rem;margin:1.8rem 0 .6rem}h2 small{font-size:.85rem;font-weight:400;"
	"color:var(--dim);margin-left:.4rem}code,pre{font:.9em/1.45 ui-monospace,monospace}"
	"header>div{display:flex;flex-wrap:wrap;justify-content:space-between;gap:0 1rem;"
	"align-items:baseline}header p{margin:0;font-size:.9rem;color:var(--dim)}"
	"nav{display:flex;gap:1.3rem;margin:.5rem 0 1.2rem;border-bottom:1px solid var(--line);"
	"white-space:nowrap}nav a{padding:.45rem 0;margin-bottom:-1px;color:var(--dim)}"
	"nav a[aria-current]{color:var(--text);font-weight:600;border-bottom:2px solid var(--link)}"
	"nav a:last-child{margin-left:auto;color:var(--link)}"
	"footer{margin-top:2rem;font-size:.8rem;color:var(--dim)}"
	".scroll,.facts,.notice,figure,pre,.events{background:var(--card);"
	"border:1px solid var(--line);border-radius:8px}"
	".notice{padding:.6rem 1rem;margin:.8rem 0}.notice h2{margin:.4rem 0}"
	".pill{padding:.1rem .55rem;border-radius:1rem;font-size:.85rem;font-weight:600;"
	"color:var(--tone);background:var(--tint);white-space:nowrap}"
	".facts{display:flex;flex-wrap:wrap;gap:.7rem 2.6rem;margin:.8rem 0;padding:.8rem 1rem}"
	"dt{font-size:.8rem;color:var(--dim)}dd{margin:0}.figures div{flex:1 0 auto}"
	".figures dd{font-size:1.2rem;"
	"font-weight:600}pre{margin:.8rem 0;padding:.8rem 1rem;white-space:pre-wrap;"
	"max-height:24rem;overflow-y:auto}\n";

static const char overview[] =
	"#verdict{padding:1.1rem 1.4rem;border-radius:8px;border-left:8px solid var(--tone);"
	"background:var(--tint)}#verdict h2{display:inline;margin:0 .6rem 0 0;font-size:2.4rem;"
	"line-height:1.15;letter-spacing:-.02em;color:var(--tone)}.since{display:inline-block}"
	"#verdict>p{font-size:1.15rem;max-width:56rem}#verdict h3{margin:.9rem 0 .2rem;"
	"font-size:.8rem;letter-spacing:.05em;text-transform:uppercase;color:var(--tone)}"
	"#verdict ul{margin:0;padding-left:1.2rem;max-width:56rem}#verdict li{margin:.25rem 0}"
	".leader td:first-child{box-shadow:inset 3px 0 var(--link)}"
	".role{--tone:var(--card);--tint:var(--link)}"
	".events{list-style:none;margin:0;padding:.4rem 1rem}.events li{display:grid;"
	"grid-template-columns:12.5rem .6rem 1fr;gap:0 .7rem;align-items:baseline;padding:.25rem 0}"
	".events i{width:.55rem;height:.55rem;border-radius:50%;background:var(--tone)}"
	".events time{color:var(--dim);font-size:.9rem;font-variant-numeric:tabular-nums}"
	".charts{display:grid;grid-template-columns:1fr 1fr;gap:.8rem}"
	"figure{margin:0;padding:.7rem 1rem}figcaption{display:flex;justify-content:space-between}"
	".plot{display:grid;grid-template-columns:3.4rem 1fr;gap:.3rem .5rem;margin-top:.9rem;"
	"font-size:.72rem;line-height:1;color:var(--dim);white-space:nowrap}"
	".plot div{display:flex;justify-content:space-between}.plot .x{grid-column:2}"
	".plot .y{flex-direction:column;text-align:right;margin:-.36rem 0}"
	"svg{width:100%;height:5.5rem;overflow:visible}"
	"path{fill:none;vector-effect:non-scaling-stroke}.grid{stroke:var(--line)}"
	".zero{stroke:var(--dim)}.line{stroke:var(--link);stroke-width:2;stroke-linecap:round;"
	"stroke-linejoin:round}\n";

static const char tables[] =
	".scroll{overflow-x:auto}table{border-collapse:collapse;width:100%;"
	"font-variant-numeric:tabular-nums}"
	"th,td{text-align:left;padding:.45rem .6rem;vertical-align:baseline;white-space:nowrap}"
	"th:first-child,td:first-child{padding-left:1rem}th:last-child,td:last-child{"
	"padding-right:1rem}tbody tr{border-top:1px solid var(--line)}"
	"th{font-weight:600;color:var(--dim);font-size:.8rem}.n{text-align:right}"
	".n+:not(.n){padding-left:1.6rem}td.wide,td .wide{white-space:normal;min-width:10rem}"
	"td small{display:block;color:var(--dim)}"
	".tools{display:flex;flex-wrap:wrap;gap:.4rem;align-items:center;margin:.6rem 0;"
	"font-size:.9rem}.tools a,input,button{padding:.2rem .7rem;border:1px solid var(--line);"
	"border-radius:1rem;background:var(--card);color:var(--text);font:inherit}"
	".tools a[aria-current]{background:var(--link);border-color:var(--link);color:var(--card)}"
	".tools form{display:flex;gap:.4rem;margin-left:auto}input{min-width:0;flex:1}"
	"#path{margin-top:0;font-size:1.3rem}\n";

static const char phones[] =
	"@media(max-width:44rem){body{padding:.7rem}nav{gap:1rem}#verdict{padding:.9rem 1rem}"
	"#verdict h2{font-size:2rem}#verdict>p{font-size:1.05rem}.charts{grid-template-columns:1fr}"
	".facts{gap:.6rem 1.5rem}.figures{display:grid;grid-template-columns:repeat(3,1fr)}"
	".events li{grid-template-columns:.6rem 1fr}.events time{grid-area:2/2;font-size:.8rem}"
	"h2 small{display:block;margin:0}header p{font-size:.8rem}td .wide{min-width:0}"
	".tools form{width:100%}table:has([data-label]) thead{display:none}"
	"tr:has([data-label]){display:grid;grid-template-columns:repeat(3,minmax(0,1fr));"
	"gap:.3rem .4rem;padding:.6rem .9rem}tr:has([data-label]):first-child{border:0}"
	".leader{box-shadow:inset 3px 0 var(--link)}"
	"tr:has([data-label]) td:nth-child(n){min-width:0;padding:0;text-align:left;"
	"white-space:normal;box-shadow:none}td:nth-child(3n):last-child{grid-column:span 2}"
	"td:first-child,td:nth-child(3n+2):last-child{grid-column:1/-1}"
	"td .pill{font-size:.75rem}td .dim{display:inline-block}"
	"td[data-label]::before{content:attr(data-label);display:block;font-size:.72rem;"
	"color:var(--dim)}}\n";

void page_write_style(struct buf *html)
{
	buf_printf(html, "<style>%s%s%s%s%s</style>", colors, frame, overview, tables, phones);
}
