"""The steps of k8s/e2e, in a file for each part. plan.py lists them; a step's docstring is its line in --list."""
