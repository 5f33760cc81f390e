# Without rules, each attribute has its default name.
