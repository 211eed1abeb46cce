"""Operations on the whole cluster."""
