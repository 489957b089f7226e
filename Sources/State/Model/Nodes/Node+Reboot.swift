extension Node {
    /// Whether its host was shut down in order, or `node reboot` is at work on it. Such a node is expected back soon.
    public var isRebooting: Bool { isShuttingDown == true || isDrainedForReboot }

    /// Whether `node reboot` has drained it, and has not activated it yet.
    public var isDrainedForReboot: Bool {
        spec.availability == .drain && spec.labels?[Label.availabilityAfterReboot.name] != nil
    }
}
