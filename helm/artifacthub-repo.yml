# What Artifact Hub knows about the repository of the chart. docs/internals/releasing.md says how to push this file.
# The control panel of Artifact Hub shows the id after you have added the repository there. With the right
# id, Artifact Hub shows the publisher as verified.
repositoryID: 00000000-0000-0000-0000-000000000000
