"""The long tests, in pieces that each have one lab at most. README.md has their last passes."""
