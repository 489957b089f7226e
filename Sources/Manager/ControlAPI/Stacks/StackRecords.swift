package import Model
import Planning
package import Platform
package import Store

extension Snapshot {
    /// The services with a stack's label.
    package func services(of stack: String) -> [Service] { all(Service.self) { $0.spec.stack == stack } }

    /// The owner of a stack that is deployed. A removed one keeps its owner only while its variables or keys are stored.
    func owner(of stack: String) -> StackSettings.Owner? {
        guard let record = get(StackSettings.self, stack), let owner = record.owner else { return nil }
        let exists =
            record.preview != nil || !record.variables.isEmpty || record.keptForVolumes != nil
            || !releases(of: stack).isEmpty
            || contains(Service.self) { $0.spec.stack == stack }
        return exists ? owner : nil
    }

    /// Why a followed repository is not deployed any more; nil while its author and its token may both deploy the stack.
    package func pause(ofFollowing record: StackSettings, at now: Timestamp) -> String? {
        guard let upstream = record.upstream else { return nil }
        let callers = [("its author", upstream.authorID), ("its token", upstream.token.flatMap(AccessToken.parts)?.id)]
        for case (let role, let id?) in callers {
            let token = get(AccessToken.self, id)
            let labels = record.accessLabels(in: self)
            if token?.expiresAt.map({ $0 > now }) ?? true, let view = try? AccessView(self, tokenID: id),
                view.policy?.allows(.write, .service, labels: labels) == true, view.allows(.write, stack: record.id)
            {
                continue
            }
            return
                "it is paused, because \(role) \(token.map { "(\($0.holder)) has lost the stack" } ?? "was removed"). Take it over with "
                + "'clusterctl stack configure \(record.id) --follow \(upstream.shownURL) --token-file FILE'"
        }
        return nil
    }
}

extension Transaction {
    /// Names the owner of a stack that is being deployed for the first time. A removed stack that comes back keeps its owner and
    /// its variables.
    package mutating func found(stack: String, for owner: StackSettings.Owner) throws {
        let hasOwner = snapshot.owner(of: stack) != nil
        if var record = get(StackSettings.self, stack), record.keptForVolumes != nil,
            snapshot.services(of: stack).isEmpty
        {
            record.keptForVolumes = nil
            try put(record)
        }
        guard !hasOwner else { return }
        try setOwner(of: stack, to: snapshot.presentOwner(of: stack) ?? owner)
    }

    /// Writes the owner into the record of a stack.
    package mutating func setOwner(of stack: String, to owner: StackSettings.Owner) throws {
        var record = get(StackSettings.self, stack) ?? StackSettings(of: stack, at: now)
        guard record.owner != owner else { return }
        record.owner = owner
        try put(record)
    }
}

extension Snapshot {
    /// The owner of a stack from before records had one: the team that all its services have. Nil for a stack without services.
    package func presentOwner(of stack: String) -> StackSettings.Owner? {
        let services = services(of: stack).filter { !$0.spec.isOneTimeCommand }
        guard let first = services.first else { return nil }
        // The labels of the owner give access to the variables, which a team may not have had so far.
        let record = get(StackSettings.self, stack).flatMap { $0.isBlank ? nil : $0.accessLabels(in: self) }
        let isTeams =
            services.allSatisfy { $0.team == first.team } && record.map { first.team?.owns($0) == true } ?? true
        return StackSettings.Owner(team: isTeams ? first.team : nil)
    }
}
