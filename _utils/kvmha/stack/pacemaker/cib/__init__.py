"""The CIB as a document: addresses, differences, and changes that keep what is not ours."""
