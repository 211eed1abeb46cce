"""Sphinx's settings for the manual, which scripts/site builds."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

project = "kvmha"
extensions = ["myst_parser", "scripts.sphinx_extension"]
nitpicky = True
smartquotes = False  # --option has to stay two hyphens
highlight_language = "text"
myst_heading_anchors = 4

html_theme = "furo"
html_title = "kvmha manual"
html_static_path = ["_static"]
html_css_files = ["manual.css"]
html_copy_source = False
html_use_index = False
html_show_copyright = False
html_show_search_summary = False  # summaries are fetched, which browsers forbid for file://
html_search_scorer = str(Path(__file__).resolve().with_name("search_scorer.js"))
