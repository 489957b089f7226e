/// The name of this host.
public enum HostName {
    /// The kernel's present value.
    public static var current: String {
        (try? Files.readText("/proc/sys/kernel/hostname", limit: 256))?.trimmed ?? "localhost"
    }
}
