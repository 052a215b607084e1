"""The modules that the programs in bench share. The directory also has their load generators."""
