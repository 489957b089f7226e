internal import Platform

/// Docker's rule for names of containers, volumes and networks.
public enum ObjectName {
    /// Whether a name is `[a-zA-Z0-9][a-zA-Z0-9_.-]*` with at most 255 characters. Only networks may have a single one.
    public static func isValid(_ name: String, minimumLength: Int = 2) -> Bool {
        (minimumLength...255).contains(name.utf8.count) && name.utf8.first?.isAlphanumeric == true
            && name.utf8.allSatisfy { $0.isAlphanumeric || "_.-".utf8.contains($0) }
    }
}
