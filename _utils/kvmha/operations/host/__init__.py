"""Operations on hosts, one at a time."""
