# The project's English, as scripts/prose checks it.

# A regular expression (whole words, any case), and what to write instead.
avoid:
  bites?|bitten: a watchdog fires
  mend(s|ed|ing)?: use fix
  unsaid|unless said: use "not set", or give the default
  say|says|said: use set, specify or report
  tells?|told: use report or show
  wants|wanted: use requires, expected or desired
  (that|which|it) stands|stands? (at|in|below|beside|there): use exists or is
  speaks?: use responds, communicates or uses
  (does|do|did) not answer|no answer: use respond or response
  prices?: use impact
  judge[sd]?: use check
  reckon(s|ed)?: use calculate
  ledger: use fencing history
  anew: use again
  in earnest: name the effect
  for good: use permanently
  cut short: use interrupted
  (its|their) kin: use derivatives or related
  (is|are) well: use healthy
  is no (known|valid|member|text|number|list|mapping): use "is not a"
  take (it|them|this) out: use remove
  file systems?: use filesystem
  for ever: use indefinitely
  the the|a a|to to|of of|is is|and and: remove the repeated word
  fail-over: use failover
  simply|obviously|of course: leave it out

# Phrases that are not checked.
keep:
  - real-time clock
  - take it out of service
  - Wants=
  # Written to hosts: new wording would make an upgrade plan a change.
  - say to each other
  - else it says what does not
  - why="the guest agent does not answer
  - $3 does not answer
  - and never for ever
  # Part of a consent, which existing pillars contain.
  - the rest of what a run that was cut short

# Terms of the field that codespell takes for mistakes.
words: [crm]

# proselint's own checks that suit a technical manual.
proselint:
  - cliches
  - hedging
  - industrial_language
  - malapropisms
  - mixed_metaphors
  - needless_variants
  - nonwords
  - oxymorons
  - redundancy
  - uncomparables
  - weasel_words
