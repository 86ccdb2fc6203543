# Compatibility with the released build: its stored data and its public interface.
