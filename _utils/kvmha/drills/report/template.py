"""The page of a report, for Jinja2. A string: Salt syncs no file of a library but Python's own.

``utils`` are synced by endings (.py, .pyx, .so, .zip: salt.utils.extmods.sync), so that a template
in a file would be there when installed by pip and absent when served by the master.
"""

from __future__ import annotations

_MACROS = """\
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
{% macro outcome_card(outcome) %}<div class="outcome">{{ outcome.picture }}
<div>{{ parts(outcome.parts) }}
{%- if outcome.came %}<span class="chip good">matched</span>{% endif %}</div></div>
{% endmacro %}
{% macro step_card(step, first) %}
<article class="card step{{ ' first' if first }}" id="step-{{ step.number }}">
<div class="head"><h3>{{ step.number }}. {{ step.name }}</h3>
<span class="chip {{ step.kind }}">{{ step.verdict }}</span></div>
<p>{{ step.action }} <span class="soft small">{{ step.when }}</span></p>
<div class="pair"><div><h4>Observed</h4><figure>{{ step.picture }}</figure>
{{ parts(step.parts) }}</div>
<div><h4>Predicted{% if step.predicted|length > 1 %}: any of these{% endif %}</h4>
{% for outcome in step.predicted[:3] %}{{ outcome_card(outcome) }}
{% else %}<p class="small soft">Nothing is predicted for this step.</p>{% endfor %}
{% if step.predicted|length > 3 %}<details class="more">
<summary>and {{ step.predicted|length - 3 }} more allowed outcomes</summary>
{% for outcome in step.predicted[3:] %}{{ outcome_card(outcome) }}{% endfor %}</details>{% endif %}
{% if step.why %}<h4>Why: {{ step.verdict }}</h4>
<ul class="small">{% for line in step.why %}<li>{{ line }}</li>{% endfor %}</ul>{% endif %}
</div></div>
<details><summary>Details by node</summary>{{ table("State reported by each node", step.heads,
step.rows) }}</details>
</article>
{% endmacro %}
"""

_HEAD = """\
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

_KEY = """\
<ul class="key" aria-label="Legend">
{% for sign in key %}<li>{{ sign.picture }}{{ sign.meaning }}</li>
{% endfor %}</ul>
"""

DRILL = (
    _MACROS
    + _HEAD
    + """\
<nav aria-label="Parts"><ol>
{% for step in steps %}<li><a href="#step-{{ step.number }}">{{ step.number }}. {{
step.name }}</a></li>
{% endfor %}<li><a href="#time">Time</a></li><li><a href="#away">Failover</a></li>
<li><a href="#held">Invariants</a></li><li><a href="#with">Configuration</a></li></ol></nav>
</header>
<main>
{% if problems %}<section><h2>Problems</h2><ul class="bad">
{% for line in problems %}<li>{{ line }}</li>
{% endfor %}</ul></section>{% endif %}
<section id="steps"><h2>Steps: predicted and observed</h2>
"""
    + _KEY
    + """\
{% for step in steps %}{{ step_card(step, loop.first) }}{%
else %}<p>No step was reached.</p>{% endfor %}
</section>
<section id="time"><h2>Location of each VM and address</h2>
<div class="card"><ul class="key" aria-label="Hosts">
{% for host in hosts %}<li><svg width="22" height="12" class="picture" style="display:inline"
 aria-hidden="true"><rect width="22" height="12" rx="3" class="{{ host.kind }}"/></svg>
{{- host.name }}</li>
{% endfor %}</ul>
<p class="small soft">Numbers mark the steps. The cluster is polled, so each event appears at the
time of the next check.</p>
<figure>{{ lanes }}</figure></div>
<div class="card">{{ table("Events, in seconds since the drill started",
("Time", "Event"), events, "plain") }}</div>
</section>
<section id="away"><h2>Failover: downtime and its limit</h2>
<div class="card">{% if absences %}<p class="small soft">The upper bar is the longest measured
downtime. The lower bar shows the timeouts that make up the limit, and the mark is their sum.
</p><figure>{{ bars }}</figure>
{{ table("Longest downtime", ("Name", "Seconds", "Limit", "Parts of the limit"), absences,
"stacked", (1, 2)) }}
{% else %}<p>This drill measured no downtime.</p>{% endif %}</div>
</section>
<section id="held"><h2>Invariants</h2>
<div class="card">{{ table(watched, ("Invariant", "Result", "Evidence"), invariants) }}</div>
</section>
<section id="with"><h2>Configuration and versions</h2>
<div class="card">{{ table("Configuration", ("Setting", "Value"), settings, "plain wide") }}</div>
<div class="card">{{ table("Versions", ("Component", "Version"), versions, "plain wide") }}</div>
</section>
</main>
<footer class="small soft"><p>{{ footer }}</p></footer>
</body></html>
"""
)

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
"""

STATUS = (
    _MACROS
    + _CELLS
    + _HEAD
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
<section id="events"><h2>Last events</h2><div class="card">
{% if events %}{{ cells("Last events", ("Time (UTC)", "Age", "Event"), events, "log") }}
{% else %}<p>None is recorded.</p>{% endif %}</div></section>
{% if notes %}<section id="notes"><h2>Notes</h2><div class="card"><ul class="small">
{% for line in notes %}<li>{{ line|truncate(400) }}</li>{% endfor %}</ul></div></section>{% endif %}
<section id="quorum"><h2>Quorum, as each node sees it</h2>
"""
    + _KEY
    + """\
<div class="card"><figure>{{ picture }}</figure>{{ parts(lines) }}
<details><summary>Details by node</summary>
{{ table("State reported by each node", heads, rows) }}</details></div></section></main>
<footer class="small soft"><p>{{ footer }}</p></footer>
</body></html>
"""
)
