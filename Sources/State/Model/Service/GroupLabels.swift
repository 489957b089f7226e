/// How the tasks of a service belong to those of another one, its main service: each is on the node of one of them, in its network
/// namespace.
public struct GroupLabels: Sendable, Equatable {
    /// When a member's task runs.
    public enum Role: Sendable { case beside, before }

    public var role: Role
    /// The main service as its user names it: without the name of the stack, within one.
    public var service: String
    public var order = 0
    public var isOnce = false

    /// Nil if the labels say nothing of another service.
    public init?(_ labels: [String: String]?) {
        guard let labels else { return nil }
        if let name = labels[Label.group.name] {
            (role, service) = (.beside, name)
        } else if let name = labels[Label.initOf.name] {
            (role, service) = (.before, name)
            order = labels[Label.initOrder.name].flatMap { Int($0) } ?? 0
            isOnce = labels[Label.initOnce.name] == "true"
        } else {
            return nil
        }
    }

    /// The label that says so.
    public var label: String { role == .beside ? Label.group.name : Label.initOf.name }

    /// Names that the main service may have, the first one that exists wins.
    ///
    /// - Parameter labels: of the member.
    public func mainNames(_ labels: [String: String]?) -> [String] {
        let stack = labels?[StackLabel.name]
        return [stack.map { "\($0)_\(service)" }, service].compactMap(\.self)
    }
}

extension ServiceSpec {
    /// Nil for a service that stands alone.
    public var group: GroupLabels? { GroupLabels(labels) }
}

/// The task that another one belongs to: both are on the same node, in the same network namespace.
public struct MainTask: Codable, Sendable, Equatable {
    public var id: String
    /// The `specVersion` that it was made from.
    public var version: ObjectVersion?

    public init(_ task: ClusterTask) {
        id = task.id
        version = task.specVersion
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "SpecVersion"
    }
}
