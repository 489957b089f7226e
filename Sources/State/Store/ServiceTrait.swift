public import Model
import Platform

/// A property that few services have. The store indexes them, so that the change of one service does not read all others.
public enum ServiceTrait: String, CaseIterable, Sendable {
    /// It holds a published port, or asks for one.
    case ports
    case dottedName
    /// It runs beside or before another service.
    case groupMember
    case networkPolicy
    /// Some of its tasks are on standby.
    case standby
    case leaderCheck
    /// It has the label for sleep, or a state of sleep.
    case sleep

    static let index = "trait"
    static let imageIndex = "image"
    static let mountIndex = "mount"

    /// The names of its volumes and the paths of its writable folders, before placeholders are filled in.
    static func mountKeys(of service: Service) -> [String] {
        Set(
            (service.spec.taskTemplate.containerSpec?.mounts ?? []).flatMap {
                [$0.volumeName, $0.writableFolder, $0.boundFolder]
            }.compactMap(\.self)
        )
        .sorted()
    }

    /// The image with its digest, and whether a stack builds it.
    static func imageKeys(of service: Service) -> [String] {
        [
            "\(service.spec.taskTemplate.containerSpec?.image ?? "") \(service.spec.labels?[Label.built.name] != nil)"
        ]
    }

    static func keys(of service: Service) -> [String] { allCases.filter { $0.applies(to: service) }.map(\.rawValue) }

    private func applies(to service: Service) -> Bool {
        switch self {
        case .ports: service.endpoint.ports?.isEmpty == false || service.spec.endpointSpec?.ports?.isEmpty == false
        case .dottedName: service.name?.utf8.contains(UInt8(ascii: ".")) == true
        case .groupMember: service.spec.group != nil
        case .networkPolicy: service.spec.hasPolicyLabels
        case .sleep: service.sleep != nil || service.spec.labels?[Label.sleep.name] != nil
        case .standby: service.serving != nil
        case .leaderCheck: service.spec.hasLeaderCheck
        }
    }
}

extension Snapshot {
    /// The services that have the trait, sorted by ID.
    public func services(with trait: ServiceTrait) -> [Service] {
        indexed(Service.self, by: ServiceTrait.index, trait.rawValue)
    }

    /// The services that mount a volume of this name, or write to a folder at this very path, sorted by ID.
    public func services(mounting source: String) -> [Service] {
        indexed(Service.self, by: ServiceTrait.mountIndex, source)
    }

    /// For each digest of an image name, the two services that were updated last. One may be the service that asks.
    public func latestServices(withImage name: String) -> [Service] {
        let groups = table(Service.self).groups(in: ServiceTrait.imageIndex).filter {
            $0.key.utf8.starts(with: name.utf8)
        }
        return groups.flatMap { group -> [Service] in
            var (last, second): (Row<Service>?, Row<Service>?)
            for entry in group.rows {
                let row = TableSchema.typed(entry.row, Service.self)
                if let second, row.object.updatedAt <= second.object.updatedAt { continue }
                if let last, row.object.updatedAt <= last.object.updatedAt {
                    second = row
                } else {
                    (last, second) = (row, last)
                }
            }
            return [last, second].compactMap { $0?.object }
        }.filter { PinnedImage($0.spec.taskTemplate.containerSpec?.image ?? "").name == name }
    }
}
