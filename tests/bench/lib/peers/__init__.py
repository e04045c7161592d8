"""Other systems that do the same work on the same machine. Those whose programs are missing are skipped."""
