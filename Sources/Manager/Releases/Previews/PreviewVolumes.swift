import Backups
import Compose
import Model
import Planning
import Platform
import Store

/// Matches the volumes of a preview with the data of the stack that it belongs to. Pure.
struct PreviewVolumes {
    /// A volume of the preview, and the place whose data it gets.
    struct Copy {
        var volume: NodeVolume
        let source: ClusterVolume
    }

    /// Volumes that must be on one node and from one moment, because the same tasks use them.
    struct Site {
        var copies: [Copy]
        var services: [Service]
    }

    private let preview: String
    private let parent: String
    private let snapshot: Snapshot
    private let users: MountingServices
    private let places: [ClusterVolume]
    private(set) var sites: [Site] = []
    /// The places that the counterparts of its services write to, and that none of its volumes gets.
    private(set) var unmatched: [ClusterVolume] = []

    init(of stack: Stack, from parent: String, _ snapshot: Snapshot) {
        preview = stack.name
        self.parent = parent
        self.snapshot = snapshot
        users = MountingServices(snapshot)
        places = users.places(of: parent).sorted { (Self.lowestSlot($0), $0.id) < (Self.lowestSlot($1), $1.id) }
        var parts: [(keys: Set<String>, site: Site)] = []
        for spec in stack.services.map(\.spec) {
            let service = Service(id: spec.name ?? "", createdAt: .zero, spec: spec)
            for slot in 1...Int(min(max(1, spec.replicas ?? 1), Stack.previewReplicas)) {
                var site = Site(copies: copies(for: service.example(slot: slot)), services: [service])
                var keys = Set(site.copies.map(\.volume.name) + ["\(spec.group?.service ?? service.id).\(slot)"])
                for (index, part) in parts.enumerated().reversed() where !part.keys.isDisjoint(with: keys) {
                    site.copies = part.site.copies + site.copies.filter { !part.keys.contains($0.volume.name) }
                    site.services += part.site.services
                    keys.formUnion(parts.remove(at: index).keys)
                }
                parts.append((keys, site))
            }
        }
        sites = parts.map(\.site).filter { !$0.copies.isEmpty }
        let copied = Set(sites.flatMap(\.copies).map(\.source.volume.name))
        let originals = Set(stack.services.map { parent + $0.name.dropFirst(stack.name.count) })
        unmatched = places.filter { [users] record in
            !copied.contains(record.volume.name)
                && users.uses(of: record).contains { $0.writes && originals.contains($0.service.name ?? "") }
        }
    }

    /// The lowest slot that uses a volume. If several nodes have a volume of one name, the preview
    /// copies the volume with the lowest slot.
    private static func lowestSlot(_ record: ClusterVolume) -> Int {
        record.slotsAndOwner.compactMap { $0.split(byte: ".").last.flatMap { Int($0) } }.min() ?? .max
    }

    /// Only the preview's own volumes are filled, whatever else a release names.
    private func copies(for task: ClusterTask) -> [Copy] {
        var copies: [Copy] = []
        let original = parent + task.serviceName.dropFirst(preview.count)
        for data in task.dataMounts(nodeID: "", nil) where data.name.hasPrefix(bytes: preview + "_") {
            guard !copies.contains(where: { $0.volume.name == data.name }),
                let source = place(named: data.name) ?? place(of: original, at: data.mount.target)
            else { continue }
            let labels = task.labels(ofNewVolume: data.mount)
            copies.append(Copy(volume: NodeVolume(name: data.name, labels: labels), source: source))
        }
        let mounts = task.spec.containerSpec?.mounts ?? []
        let taken = mounts.filter { $0.source?.isEmpty == false || $0.type == .tmpfs }.map(\.target.normalizedSource)
        let first = snapshot.named(Service.self, original).first.map(snapshot.firstSlot) ?? 1
        for source in places where source.volume.owner == "\(original.lowercased()).\(first + (task.slot ?? 1) - 1)" {
            guard let target = source.volume.target, !taken.contains(target.normalizedSource),
                !copies.contains(where: { $0.volume.target == target })
            else { continue }
            var volume = NodeVolume(ownedBy: task.slotName, at: target)
            volume.labels?.merge(task.labels(ofNewVolume: nil)) { own, _ in own }
            copies.append(Copy(volume: volume, source: source))
        }
        return copies
    }

    /// The place for `shop-pr-cart_data` is `shop_data`, or `data` if the file gives the volume that name.
    private func place(named name: String) -> ClusterVolume? {
        let short = String(name.dropFirst(preview.count + 1)).replacing(preview, with: parent)
        return places.first { $0.volume.name == "\(parent)_\(short)" } ?? places.first { $0.volume.name == short }
    }

    /// The place that a service has at a path. The branch may have renamed its volume, or the stack may have a folder there.
    private func place(of service: String, at target: String) -> ClusterVolume? {
        places.first { record in
            guard record.volume.folderKind != .file, !record.volume.isFolder || record.volume.mounting == nil else {
                return false
            }
            return users.uses(of: record).contains { use in
                use.service.name == service
                    && (use.mounts.contains { $0.target == target } || use.isOwner && record.volume.target == target)
            }
        }
    }
}
