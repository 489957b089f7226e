import Access
import ControlAPI
import DockerAPI
import HTTP
import Manager
import Model
import Platform
import Stacks
import Store

/// Refuses settings that not all managers know, on the manager that is asked. A leader of an earlier version would accept and
/// ignore them, and for example publish a port on all addresses instead of one.
struct FeatureCheck: Sendable {
    private enum Limits {
        /// The wait for a manager that has just joined to learn the levels of the others.
        static let levels: Duration = .seconds(3)
        static let poll: Duration = .milliseconds(50)
    }

    let node: LocalNode

    func intercept(in routes: inout RouteList) {
        check(ServiceSpec.self, at: "/services/create", upTo: ServiceSpec.byteLimit, in: &routes)
        check(ServiceSpec.self, at: "/services/{id}/update", upTo: ServiceSpec.byteLimit, in: &routes)
        check(Deployment.self, at: "/cluster/services/check", upTo: ReleaseSpec.Limits.requestBytes, in: &routes)
        check(
            ReleaseSpec.self, at: "/cluster/stacks/{name}/releases", upTo: ReleaseSpec.Limits.requestBytes, in: &routes)
        check(StackSettings.self, at: "/cluster/stacks/{name}/settings", upTo: StackSettings.Limits.bytes, in: &routes)
        check(ProxySettings.self, at: "/cluster/proxy/update", in: &routes)
        check(GitSettings.self, at: "/cluster/git", in: &routes)
    }

    private func check<Body: ManagerFeatureUser & Decodable & Sendable>(
        _ type: Body.Type, at pattern: String, upTo limit: Int = HTTPJSON.defaultLimit, in routes: inout RouteList
    ) {
        let handler = routes.route(.post, pattern).handler
        routes.intercept(.post, pattern) { try await handler(checked($0, as: type, upTo: limit)) }
    }

    private func checked<Body: ManagerFeatureUser & Decodable>(
        _ request: HTTPRequest, as type: Body.Type, upTo limit: Int
    ) async throws -> HTTPRequest {
        guard let members = await node.membership?.manager?.members, members.level().level < CommandLevel.current
        else { return request }
        var copy = request
        copy.body = HTTPBody(try await request.body.collect(upTo: limit))
        // The leader reports a body that cannot be read.
        guard let body = try? await copy.decode(type, upTo: limit), !body.managerFeatures.isEmpty else { return copy }
        _ = try await node.time.poll(every: Limits.poll, within: Limits.levels) {
            members.level().level > CommandLevel.first
        }
        let (level, lagging) = members.level()
        try body.checkFeatures(level: level, lagging: lagging.joined(separator: ", "))
        return copy
    }
}
