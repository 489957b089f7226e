import Platform

/// The DNS names of the slots of a replicated service, such as `slot-2.etcd`. A name stays when the task in its slot is replaced.
public enum SlotNames {
    /// The tasks of a service with more replicas get no variables.
    public static let listedSlots: UInt64 = 100
    private static let prefix = "slot-"

    /// - Parameter service: the name of the service, or one of its aliases.
    public static func name(ofSlot slot: Int, in service: String) -> String { "\(prefix)\(slot).\(service)" }

    /// The service's part of a slot's name; nil for other names.
    public static func service(in name: String) -> String? {
        name.after(bytes: prefix)?.cut(byte: ".").after.map(String.init)
    }
}

extension ClusterTask {
    /// The environment variables with the DNS name of its own slot, and with those of all slots of its service.
    public var slotVariables: [String] {
        guard let slot, let slots else { return [] }
        // The short name is the same in a copy of the stack, whose data may contain these names.
        let short = labels?[StackLabel.name].flatMap { serviceName.after(bytes: $0 + "_") }.map(String.init)
        let aliases = (networksAttachments ?? []).flatMap { $0.aliases ?? [] }
        let service = (aliases.first { $0 == short } ?? serviceName).lowercased()
        return [
            "MARTLET_SLOT_NAME=" + SlotNames.name(ofSlot: slot, in: service),
            "MARTLET_SLOT_NAMES=" + slots.map { SlotNames.name(ofSlot: $0, in: service) }.joined(separator: ","),
        ]
    }
}

extension ServiceSpec {
    /// Whether its tasks get `ClusterTask.slots`: it is replicated, and on a network that has names.
    package var listsSlots: Bool {
        guard !isJob, mode?.global == nil, mode?.replicated?.replicas ?? 1 <= SlotNames.listedSlots else {
            return false
        }
        return group == nil && !isOneTimeCommand && !attachedNetworks.isEmpty && !isOnHostNetwork && !hasNoNetwork
    }
}
