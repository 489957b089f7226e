public import Model

/// A property that few services have. The store indexes them, so that the change of one service does not read all others.
public enum ServiceTrait: String, CaseIterable, Sendable {
    /// It holds a published port, or asks for one.
    case ports
    case dottedName
    /// It runs beside or before another service.
    case groupMember
    case networkPolicy

    static let index = "trait"

    static func keys(of service: Service) -> [String] { allCases.filter { $0.applies(to: service) }.map(\.rawValue) }

    private func applies(to service: Service) -> Bool {
        switch self {
        case .ports: service.endpoint.ports?.isEmpty == false || service.spec.endpointSpec?.ports?.isEmpty == false
        case .dottedName: service.name?.utf8.contains(UInt8(ascii: ".")) == true
        case .groupMember: service.spec.group != nil
        case .networkPolicy: service.spec.hasPolicyLabels
        }
    }
}

extension Snapshot {
    /// The services that have the trait, sorted by ID.
    public func services(with trait: ServiceTrait) -> [Service] {
        indexed(Service.self, by: ServiceTrait.index, trait.rawValue)
    }
}
