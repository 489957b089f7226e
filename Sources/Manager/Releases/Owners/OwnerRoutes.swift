import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// The owners of stacks and of their images, and the work that goes on in a user's name.
enum OwnerRoutes {
    static func register(in leader: inout LeaderRoutes) {
        leader.post("/cluster/stacks/{name}/owner", .admin(.service, .all)) { api, request in
            let (stack, owner) = (try request.capture("name"), try await request.decode(StackSettings.Owner.self))
            try await api.update { try give(stack, to: owner.team, in: &$0) }
            return HTTPResponse(.noContent)
        }
        leader.post("/cluster/images/owners", .write(.image, .all, reach: .never)) { api, request in
            try await ImageClaims(api: api, view: try api.view(for: request)).grant(
                try await request.decode(ImageOwner.Request.self))
            return HTTPResponse(.noContent)
        }
        // The query's `token` is the name or the ID of a token. That of a user is `user:NAME`.
        leader.get("/cluster/automations", .admin(.cluster, .all)) { api, request in
            let token = try api.snapshot.find(AccessToken.self, request.query["token"] ?? "", kind: "token")
            return try .json(automations(of: token, in: api.snapshot))
        }
    }

    private static func give(_ stack: String, to team: Team?, in transaction: inout Transaction) throws {
        let services = transaction.snapshot.services(of: stack)
        guard !services.isEmpty else { throw Refusal(.notFound, "stack not found: \(stack.prefix(80))") }
        if let team, let other = services.first(where: { !team.owns($0.spec.labels) }) {
            throw Refusal(
                .invalid,
                "the service \(other.name ?? other.id) lacks the label \(team). Deploy the stack with that label first")
        }
        try transaction.setOwner(of: stack, to: StackSettings.Owner(team: team))
        for var service in services where service.team != team {
            service.team = team
            try transaction.put(service)
        }
    }

    /// A sentence for each stack that is deployed automatically in the name of a token, about what its removal does to that.
    private static func automations(of token: AccessToken, in snapshot: Snapshot) -> [String] {
        let followed = snapshot.all(StackSettings.self) { record in
            [record.upstream?.authorID, record.upstream?.token.flatMap(AccessToken.parts)?.id].contains(token.id)
        }
        let updated = Set(
            snapshot.all(Service.self) { $0.spec.labels?[Label.imageUpdate.name] != nil }.compactMap(\.spec.stack))
        return followed.map {
            "\($0.id) stops following its repository, until somebody takes it over with 'clusterctl stack configure \($0.id) --follow'"
        }
            + updated.sorted().filter { stack in
                // An automatic update has the name of the author that it goes on for.
                snapshot.releases(of: stack).inForce.map {
                    $0.tokenID == token.id || $0.author == token.holder
                } == true
            }.map {
                "the automatic updates of \($0) continue with the permissions that \(token.holder) had. The next deployment takes them over"
            }
    }
}
