"""Operations on the whole cluster and its storage."""
