"""The steps of e2e/run, in a file for each part. plan.py lists them; a step's docstring is its line in --list."""
