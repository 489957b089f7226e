import Access
import DockerAPI
import HTTP
import Model
import Platform
import Store

/// Keeps services with policies or isolation from a leader of an earlier version, which would store their labels and ignore them.
struct ConfinementCheck: Sendable {
    let node: LocalNode

    func intercept(in routes: inout RouteList) {
        for pattern in ["/services/create", "/services/{id}/update"] {
            let handler = routes.route(.post, pattern).handler
            routes.intercept(.post, pattern) { try await handler(checked($0)) }
        }
    }

    private func checked(_ request: HTTPRequest) async throws -> HTTPRequest {
        guard let managers = await node.membership?.manager?.members.level(), managers.level < CommandLevel.isolation
        else { return request }
        var copy = request
        copy.body = HTTPBody(try await request.body.collect(upTo: ServiceSpec.byteLimit))
        // The leader reports a body that is no service.
        guard (try? await copy.decode(ServiceSpec.self, upTo: ServiceSpec.byteLimit))?.isConfined == true else {
            return copy
        }
        throw HTTPError(
            .serviceUnavailable,
            "not all managers support network policies and labels of isolation yet. Upgrade clusterd on "
                + managers.lagging.joined(separator: ", "))
    }
}
