/// The errors of a container that its node took down with it. Managers of release 0.3.0 and earlier know such a container only by these
/// texts, and would count any other as a failure of its program.
public enum LostContainer {
    public static let byReboot = "the host was restarted, exit code unknown"
    public static let byShutdown = "stopped before it was done"
    public static let whileStopped = "the container was lost while the daemon was stopped, exit code unknown"
    public static let whileDown = "the container was lost while the node was down"
}
