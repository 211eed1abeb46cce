"""The page of a drill, for Jinja2."""

from __future__ import annotations

from kvmha.observing.views.page.template import HEAD, KEY, MACROS

_CARDS = """\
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

DRILL = (
    MACROS
    + _CARDS
    + HEAD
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
    + KEY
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
