/// The isolation that a container asks for, and whether its other settings allow any.
public struct IsolationDemand: Sendable, Hashable {
    public let isolation: Isolation
    /// A setting that needs the host's users and kernel, in the words of the refusal.
    private let conflict: String?

    public init(_ options: HostOptions?, isOnHostNetwork: Bool) {
        let ipcMode = options?.ipcMode ?? ""
        let conflicts: [(isSet: Bool, name: String)] = [
            (options?.isPrivileged == true, "be privileged"), (isOnHostNetwork, "use the host's network"),
            (options?.pidMode?.isEmpty == false, "share a PID namespace"),
            (ipcMode == "host" || ipcMode.hasPrefix("container:"), "share an IPC namespace"),
        ]
        (isolation, conflict) = (Isolation(options), conflicts.first(where: \.isSet)?.name)
    }

    /// Whether every node can meet it.
    public var isEmpty: Bool { isolation.isEmpty && conflict == nil }

    /// The reason why the container cannot run on a node with these defaults; nil if it can.
    public func problem(defaults: Isolation = Isolation()) -> String? {
        guard let conflict else { return nil }
        let effective = isolation.completed(by: defaults)
        let optOut = Isolation(
            runtime: effective.runtime == Isolation.sandboxRuntime ? "runc" : nil,
            userNamespace: effective.mapsUsers ? "host" : nil)
        if optOut.isEmpty { return nil }
        let place = effective.mapsUsers ? "in a user namespace" : "under runsc"
        return "a container \(place) cannot \(conflict). Set the label\(optOut.labels.count > 1 ? "s" : "") \(optOut)"
    }
}
