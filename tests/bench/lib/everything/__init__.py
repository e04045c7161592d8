"""The shop, the rows and the meters of tests/bench/everything."""
