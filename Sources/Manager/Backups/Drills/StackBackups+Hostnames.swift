import Model
import Planning
import Platform
import Store

extension StackBackups {
    /// The host name under which a service wrote the data that its copy gets; nil if it keeps none.
    func hostname(of service: Service, in snapshot: Snapshot) -> String? {
        let row = backups(of: service).first
        let first = snapshot.firstSlot(of: service)
        let saved = ((row?.slots ?? []) + [row?.volume.owner].compactMap(\.self)).compactMap { slot in
            slot.after(bytes: (service.name ?? "").lowercased() + ".").flatMap { Int($0) }
        }
        let task = service.example(slot: service.spec.isGlobal ? nil : saved.min() ?? first)
        return snapshot.read(SlotHostname.self, SlotHostname.id(of: task, onHost: row?.hostname ?? ""), \.hostname)
    }
}
