import Platform

/// Settings of Compose files for which Swarm's services have no member. They are labels of the container.
extension ContainerSpec {
    /// Set for an empty `entrypoint`, which removes that of the image.
    package static let noEntrypointLabel = Label.stackOptions.prefix + "no-entrypoint"
    /// The ID of the last `--renew-anon-volumes`. A node renews each anonymous volume once for an ID.
    package static let renewalLabel = Label.stackOptions.prefix + "renew-volumes"
    /// Precedes the ID in `renewalLabel` when a rollback takes that renewal back.
    package static let renewalUndoPrefix = "undo-"
    /// The sysctl that holds `domainname`.
    package static let domainNameSysctl = "kernel.domainname"

    /// The label with the options of a tmpfs, separated by commas.
    package static func tmpfsLabel(at target: String) -> String { Label.stackOptions.prefix + "tmpfs." + target }

    /// Whether a service can have this option of a tmpfs. None of them reaches the node.
    package static func isTmpfsOption(_ option: some StringProtocol) -> Bool {
        let (name, value) = String(option).cut(byte: "=")
        guard let value else { return ["exec", "noatime"].contains(name) }
        return ["uid", "gid", "nr_inodes"].contains(name) && UInt32(value) != nil
    }

    /// The options of a tmpfs besides its size and mode.
    package func tmpfsOptions(at target: String) -> [String]? {
        labels?[Self.tmpfsLabel(at: target)]?.split(byte: ",").map(String.init).filter(Self.isTmpfsOption)
    }
}

extension ClusterTask {
    /// Whether it belongs to a release, and so gets the defaults of Docker Compose instead of those of Swarm.
    package var followsCompose: Bool { startLimit != nil }

    /// `shop-web-1`: the name of its container under Docker Compose, which a `container_name` replaces except for `links`.
    package var composeName: String? {
        guard followsCompose, let slot, let stack = labels?[StackLabel.name],
            labels?[Label.containerName.name] == nil || labels?[Label.linked.name] != nil
        else { return nil }
        return serviceName.after(bytes: stack + "_").map { "\(stack)-\($0)-\(slot)" }
    }
}
