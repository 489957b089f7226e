import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// The settings for templates and newer images, and the newer images of a stack.
enum AppRoutes {
    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/apps", .read(.cluster, .all)) { api, _ in
            try .json(api.snapshot.appSettings(at: api.now()))
        }
        leader.post("/cluster/apps", .admin(.cluster, .all)) { api, request in
            let given = try await request.decode(AppSettings.self, upTo: 16 << 10)
            try validate(templates: given.templates)
            try await api.update { transaction in
                var settings = transaction.snapshot.appSettings(at: transaction.now)
                try api.check(settings, isAt: given.version.index)
                settings.templates = given.templates
                settings.looksDaily = given.looksDaily
                try transaction.put(settings)
            }
            return HTTPResponse(.noContent)
        }
        leader.get("/cluster/stacks/{name}/images", .read(.service, .byLabels)) { try findings($0, $1) }
        // It may begin an automatic update.
        leader.post("/cluster/stacks/{name}/images/look", .write(.service, .byLabels, reach: .never)) { api, request in
            let (stack, view) = (try request.capture("name"), try api.view(for: request))
            for service in view.snapshot.all(Service.self, where: { $0.spec.stack == stack }) {
                try view.check(.write, service)
            }
            guard let watch = api.feature(ReleaseFeature.self).imageWatch else { throw HTTPError.notLeading }
            if request.query.flag("detach") { await watch.request(stack) } else { try await watch.look(at: stack) }
            return try findings(api, request)
        }
    }

    private static func findings(_ api: ClusterAPI, _ request: HTTPRequest) throws -> HTTPResponse {
        let (stack, view) = (try request.capture("name"), try api.view(for: request))
        let services = view.snapshot.all(Service.self) { $0.spec.stack == stack && view.shows($0) }
        return try .json(services.compactMap(view.snapshot.newerImages))
    }

    /// Everybody who may read the cluster sees the address.
    private static func validate(templates: String) throws(Refusal) {
        let isPublic = GitAddress(templates).map { $0.scheme != "ssh" && !templates.contains(byte: "@") }
        guard isPublic ?? templates.hasPrefix(bytes: "/") else {
            throw Refusal(
                .invalid,
                "the templates must be at an http:// or https:// address without a login, or at an absolute path of the managers"
            )
        }
    }
}
