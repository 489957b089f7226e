import Discovery
import HTTP
import Platform

/// Plain puts and reads on a manager's discovery port. Whatever is refused or audited is left to `respond(onPort:)`.
extension DiscoveryNode: DirectHandler {
    func serves(target: String) -> Bool { target.hasPrefix(bytes: "/v1/kv/") }

    func respondDirectly(to request: HTTPRequest, body: [UInt8], reply: @escaping DirectAnswer.Reply) -> DirectAnswer {
        guard DiscoveryAPI.isPlain(request), let member, member.isSound, request.method == .get || !isAudited else {
            return .declined
        }
        do {
            try member.access.now().caller(onDiscoveryPort: request)?.check(discovery: request)
            return try DiscoveryAPI(cluster: member).respondDirectly(to: request, body: body, reply: reply)
        } catch {
            return .declined
        }
    }
}
