# Assign only to the nodes: see ../../top.sls. Prefer GPG or Vault to clear text.
kvmha_secrets:
  san: in-the-lab-only
  san.back: said-back-by-the-lab
