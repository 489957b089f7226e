import Platform

/// Whether the host itself stops, and not only this daemon.
enum HostShutdown {
    /// systemd answers at once, unless the whole host is busy with its shutdown. The unit has 90 s to stop.
    private static let patience: Duration = .seconds(20)

    /// Whether systemd is shutting the host down; false without systemd.
    static func isUnderWay(systemctl: String = "systemctl", loop: EventLoop) async -> Bool {
        // Its exit status is 0 only for `running`.
        let answer = try? await ChildProcess.run(
            .init(systemctl, ["is-system-running"]), timeout: patience, loop: loop)
        return answer?.stdoutText.trimmed == "stopping"
    }
}
