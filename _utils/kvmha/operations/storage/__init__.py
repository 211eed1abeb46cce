"""Operations on shared storage: growth, and the check and removal of a filesystem."""
