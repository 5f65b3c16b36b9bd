// The cloud controller manager, and the interface that its providers implement.
