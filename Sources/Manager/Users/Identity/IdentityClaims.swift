import HTTP
import Model
import Planning
import Platform
import Store

/// The payload of a task's identity token (RFC 7519). All values come from the leader's state, and none from the node. Pure.
struct IdentityClaims: Encodable, Sendable {
    /// A token is valid so many seconds before it is issued, for verifiers whose clocks are behind.
    private static let clockSkew: Int64 = 60

    let issuer: String
    let subject: String
    let audience: String
    let issuedAt: Int64
    let notBefore: Int64
    let expiresAt: Int64
    let id = Identifier.random()
    let cluster: String
    let stack: String?
    let service: String
    let task: String
    /// A string, because Vault maps only strings to metadata.
    let slot: String?
    let node: String

    /// Nil unless the task is on this node, has not exited, and has an audience.
    init?(ofTask taskID: String, on nodeID: String, issuer: String, _ snapshot: Snapshot, at now: Timestamp) {
        guard let task = snapshot.get(ClusterTask.self, taskID), task.nodeID == nodeID, task.status.state.isOnNode,
            let audience = task.spec.identityAudience, let own = snapshot.get(Service.self, task.serviceID)
        else { return nil }
        let service = Self.represented(by: own, snapshot)
        self.issuer = issuer
        subject = Self.subject(of: service, snapshot)
        self.audience = audience
        issuedAt = now.seconds
        notBefore = now.seconds - Self.clockSkew
        expiresAt = (now + TaskIdentity.lifetime).seconds
        cluster = snapshot.all(Cluster.self).first?.id ?? ""
        stack = service.spec.stack
        self.service = service.name ?? service.id
        self.task = task.id
        slot = task.slot.map { "\($0)" }
        node = nodeID
    }

    /// A one-time command has the identity of the service that it runs for, if its author could change that service too.
    private static func represented(by service: Service, _ snapshot: Snapshot) -> Service {
        guard service.spec.isOneTimeCommand, let name = service.spec.labels?[Label.commandService.name],
            let original = snapshot.named(Service.self, name).first, original.spec.stack == service.spec.stack,
            service.controls(original)
        else { return service }
        return original
    }

    /// `stack:shop:service:shop_web`. AWS and Azure compare only this claim, so it has all that tells two services apart.
    ///
    /// Previews, staging stacks, copies and teams get a prefix: their authors choose their names, and must not match a rule for another stack.
    private static func subject(of service: Service, _ snapshot: Snapshot) -> String {
        let record = service.spec.stack.flatMap { snapshot.get(StackSettings.self, $0) }
        // A deployer's only label is the stack's name, which an administrator has granted.
        let team = (service.team?.labels ?? [:]).filter { $0.key != StackLabel.name }
            .map { "\(PercentCoding.encode($0))=\(PercentCoding.encode($1))" }.sorted()
        let parts: [(kind: String, name: String?)] = [
            ("preview", record?.preview.map { PercentCoding.encode($0.parent) }),
            ("staging", record?.staging.map { PercentCoding.encode($0.production) }),
            ("copy", record?.owner?.original.map(PercentCoding.encode)),
            ("team", team.isEmpty ? nil : team.joined(separator: ",")),
            ("stack", service.spec.stack.map(PercentCoding.encode)),
            ("service", PercentCoding.encode(service.name ?? service.id)),
        ]
        return parts.compactMap { kind, name in name.map { "\(kind):\($0)" } }.joined(separator: ":")
    }

    enum CodingKeys: String, CodingKey {
        case issuer = "iss"
        case subject = "sub"
        case audience = "aud"
        case issuedAt = "iat"
        case notBefore = "nbf"
        case expiresAt = "exp"
        case id = "jti"
        case cluster, stack, service, task, slot, node
    }
}
