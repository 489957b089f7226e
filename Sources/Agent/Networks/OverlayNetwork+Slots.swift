import DNS
import Model
import Platform

extension OverlayNetwork {
    /// The names of the slots of its services (`SlotNames`).
    ///
    /// A name leads to its task whether that is healthy and ready or not, because the members of a cluster such as etcd become
    /// healthy only after they have found each other. While a slot has two tasks, a ready one is preferred.
    var slotEntries: [NameEntry] {
        let lost = Set(lostAddresses ?? [])
        let byService = Dictionary(grouping: endpoints, by: \.serviceID)
        return services.flatMap { service -> [NameEntry] in
            let slots = Dictionary(grouping: byService[service.id] ?? [], by: \.slot)
            let names = service.names
            return slots.keys.compactMap(\.self).sorted().flatMap { slot -> [NameEntry] in
                let tasks = (slots[slot] ?? []).filter { !lost.contains($0.address) }
                let ready = tasks.filter { $0.isReady || $0.role == .follower }
                let found = (ready.isEmpty ? tasks : ready).flatMap { addresses(of: $0) }
                return names.map { NameEntry(name: SlotNames.name(ofSlot: slot, in: $0), addresses: found) }
            }
        }
    }
}

extension Endpoint {
    /// The number in `web.1.TASK`; nil for the task of a global service, which has the ID of its node there.
    fileprivate var slot: Int? { taskName.after(bytes: serviceName + ".").flatMap { Int($0.cut(byte: ".").before) } }
}
