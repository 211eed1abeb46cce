"""The page of a report, for Jinja2. A string: Salt syncs no file of a library but Python's own.

``utils`` are synced by endings (.py, .pyx, .so, .zip: salt.utils.extmods.sync), so that a template
in a file would be there when installed by pip and absent when served by the master.
"""

from __future__ import annotations

from typing import Any

import jinja2
from markupsafe import Markup

from kvmha.observing.views.page import style

MACROS = """\
{% macro table(caption, heads, rows, kind="stacked", number=()) %}
<table role="table" class="{{ kind }}"><caption>{{ caption }}</caption>
<thead role="rowgroup"><tr role="row">
{%- for head in heads %}<th role="columnheader" scope="col">{{ head }}</th>{% endfor -%}
</tr></thead>
<tbody role="rowgroup">
{% for row in rows %}<tr role="row"{% if row.kind %} class="{{ row.kind }}"{% endif %}>
{%- for cell in row.cells %}{% if loop.first -%}
<th role="rowheader" scope="row">{{ cell }}</th>
{%- else -%}
<td role="cell" data-label="{{ heads[loop.index0] }}"
{%- if loop.index0 in number %} class="number"{% endif %}>{{ cell }}</td>
{%- endif %}{% endfor %}</tr>
{% endfor %}</tbody></table>
{% endmacro %}
{% macro parts(lines) %}
<ul class="parts" role="list">{% for line in lines %}<li>{{ line }}</li>{% endfor %}</ul>
{% endmacro %}
"""

HEAD = """\
<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta name="color-scheme" content="light dark">
{% if refresh %}<meta http-equiv="refresh" content="{{ refresh }}">
{% endif %}
<link rel="icon" href="data:,">
<title>{{ title }}</title>
<style>{{ style }}</style></head>
<body>
<header><p class="eyebrow">{{ eyebrow }}</p><h1>{{ title }}</h1>
<div class="banner {{ kind }}" id="verdict"><p>{{ verdict }}</p></div>
{% if proves %}<p>{{ proves }}</p>{% endif %}
<dl class="facts">{% for name, value in facts %}<div><dt>{{ name }}</dt><dd>{{ value }}</dd></div>
{%- endfor %}</dl>
"""

KEY = """\
<ul class="key" aria-label="Legend">
{% for sign in key %}<li>{{ sign.picture }}{{ sign.meaning }}</li>
{% endfor %}</ul>
"""

_CELLS = """\
{% macro cells(label, heads, rows, kind="") %}
<table role="table" class="stacked {{ kind }}" aria-label="{{ label }}">
<thead role="rowgroup"><tr role="row">
{%- for head in heads %}<th role="columnheader" scope="col">{{ head }}</th>{% endfor -%}
</tr></thead>
<tbody role="rowgroup">
{% for row in rows %}<tr role="row"><th role="rowheader" scope="row">{{ row[0].text }}</th>
{%- for cell in row[1:] %}<td role="cell" data-label="{{ heads[loop.index] }}"
{%- if cell.kind %} class="{{ cell.kind }}"{% endif %}>
{%- if cell.share is not none %}<i class="bar"><i style="width:{{ (100 * cell.share)|round|int
}}%"></i></i>{% endif %}
{%- if cell.text %}<span>{{ cell.text }}</span>{% endif %}</td>
{%- endfor %}</tr>
{% endfor %}</tbody></table>
{% endmacro %}
{% macro listed(lines) %}
<ul class="problems" role="list">{% for line in lines %}<li>{{ line }}</li>{% endfor %}</ul>
{% endmacro %}
{% set vm_heads = ("VM", "State", "Host", "Memory", "Last backup", "Last proof") %}
{% set usage_heads = (
"VM", "Host", "Up on host", "Resident memory", "CPUs busy", "Disk I/O", "Network", "Average of") %}
"""

STATUS = (
    MACROS
    + _CELLS
    + HEAD
    + """\
</header>
<main class="now">
{% if problems %}<section id="problems"><h2>Problems</h2><div class="card">
{% for first, more in problems %}{{ listed(first) }}
{% if more %}<details><summary>and {{ more|length }} more of this kind</summary>{{ listed(more) }}
</details>{% endif %}{% endfor %}</div></section>{% endif %}
<section id="hosts"><h2>Hosts</h2><div class="card">
{{ cells("Hosts", ("Host", "State", "VMs", "Memory for VMs", "CPUs assigned", "Uptime"), hosts) }}
</div></section>
{% if storage %}<section id="storage"><h2>Storage</h2><div class="card">
{{ cells("Storage", ("Name", "Type", "Space", "Available on"), storage) }}</div></section>
{% endif %}
{% if vms %}<section id="vms"><h2>Virtual machines</h2><div class="card">
{{ cells("Virtual machines", vm_heads, vms, "even") }}
{% if more_vms %}<details><summary>and {{ more_vms|length }} more</summary>
{{ cells("More virtual machines", vm_heads, more_vms, "even") }}</details>{% endif %}
</div></section>{% endif %}
{% if usage %}<section id="usage"><h2>Usage</h2><div class="card">
{{ cells("Usage", usage_heads, usage[:10], "even") }}
{% if usage[10:] %}<details><summary>and {{ usage[10:]|length }} more</summary>
{{ cells("More usage", usage_heads, usage[10:], "even") }}</details>{% endif %}
</div></section>{% endif %}
<section id="events"><h2>Last events</h2><div class="card">
{% if events %}{{ cells("Last events", ("Time (UTC)", "Age", "Event"), events, "log") }}
{% else %}<p>None is recorded.</p>{% endif %}</div></section>
{% if notes %}<section id="notes"><h2>Notes</h2><div class="card"><ul class="small">
{% for line in notes %}<li>{{ line|truncate(400) }}</li>{% endfor %}</ul></div></section>{% endif %}
<section id="quorum"><h2>Quorum, as each node sees it</h2>
"""
    + KEY
    + """\
<div class="card"><figure>{{ picture }}</figure>{{ parts(lines) }}
<details><summary>Details by node</summary>
{{ table("State reported by each node", heads, rows) }}</details></div></section></main>
<footer class="small soft"><p>{{ footer }}</p></footer>
</body></html>
"""
)


def filled(source: str, **values: Any) -> str:
    """Return the template with its values, each escaped; a value it wants and has not is a bug."""
    environment = jinja2.Environment(
        autoescape=True, undefined=jinja2.StrictUndefined, trim_blocks=True, lstrip_blocks=True
    )
    return environment.from_string(source).render(style=Markup(style.page()), **values)
