package import Model
import Platform
package import Store

/// The state as one caller sees it: what it may not read is as if it were not there (docs/design/identity.md).
package struct AccessView: Sendable {
    package let snapshot: Snapshot
    /// Nil for who may do everything.
    package let policy: AccessPolicy?
    /// `token ci` or `user jane`, for messages.
    package let caller: String
    /// The roles that its policy was made from; nil for other policies.
    package private(set) var roles: [Role]?

    /// As the holder of a token sees it: `AccessGate` checked the kinds of object, this view checks their labels.
    ///
    /// - Parameter tokenID: nil for a caller who may do everything. See also `ReleaseContent.authorPrefix`.
    /// - Throws: `Refusal` where the token is gone.
    package init(_ snapshot: Snapshot, tokenID: String?) throws(Refusal) {
        self.snapshot = snapshot
        guard let id = tokenID else {
            (policy, caller) = (nil, "")
            return
        }
        if let release = id.after(bytes: ReleaseContent.authorPrefix).map(String.init),
            let kept = snapshot.read(ReleaseContent.self, release, \.policy) ?? nil
        {
            policy = kept
            caller = "the author of the release \(release)"
            return
        }
        guard let token = snapshot.get(AccessToken.self, id) else {
            throw Refusal(
                .forbidden, "Permission denied: the token is unknown or expired")
        }
        // The hosts that pushes give to stacks follow a setting, so they are in no stored policy.
        let git = snapshot.get(GitSettings.self, GitSettings.onlyID)
        let own =
            token.roles.flatMap { roles in
                token.policy.rules.isEmpty
                    ? nil : AccessPolicy(roles, git: git)
            } ?? token.policy
        policy = own.including(git: git, snapshot.children)
        roles = token.roles
        caller = token.holder
    }

    /// As the managers themselves see it.
    package init(whole snapshot: Snapshot) { (self.snapshot, policy, caller) = (snapshot, nil, "") }

    /// As the team of a service would see it, for changes that the managers make in its name.
    init(_ snapshot: Snapshot, asTeamOf service: Service) {
        self.snapshot = snapshot
        policy = service.team.map { team in
            AccessPolicy(rules: [.init(kind: .any, access: .write, labels: team.labels.map { "\($0)=\($1)" }.sorted())])
        }
        caller = "token \(service.team?.description ?? "")"
    }

    /// Whether the caller may do everything.
    package var isWhole: Bool { policy == nil }

    /// Whether the caller may change the cluster itself.
    package var isAdministrator: Bool { policy?.allows(.admin, .cluster) ?? true }

    /// Whether the caller may read it.
    package func shows<Object: LabelledObject>(_ object: Object) -> Bool { allows(.read, object) }

    /// The objects that the caller may read, sorted by id.
    package func all<Object: LabelledObject>(_ type: Object.Type) -> [Object] {
        isWhole ? snapshot.all(type) : snapshot.all(type).filter(shows)
    }

    /// Finds the object of a reference among those that the caller may read.
    ///
    /// - Throws: `Refusal` where there is none, or where there are several.
    package func find<Object: LabelledObject>(_ type: Object.Type, _ reference: String) throws -> Object {
        try snapshot.find(type, reference, kind: Object.accessKind.rawValue, isShown: shows)
    }

    /// Finds the object of a reference among those that the caller may read, to change or remove it.
    ///
    /// - Throws: `Refusal` as `find` does, and for what the caller may only read.
    package func find<Object: LabelledObject>(
        _ type: Object.Type, _ reference: String, for access: AccessPolicy.Access
    ) throws -> Object {
        let object = try find(type, reference)
        try check(access, object)
        return object
    }

    /// A node by id, by hostname or by the beginning of its id, among those that the caller may read.
    package func findNode(_ reference: String, for access: AccessPolicy.Access = .read, prefersLive: Bool = true) throws
        -> Node
    {
        let node = try snapshot.findNode(reference, prefersLive: prefersLive, isShown: shows)
        try check(access, node)
        return node
    }

    /// - Throws: `Refusal` that names what the caller lacks.
    package func check<Object: LabelledObject>(_ access: AccessPolicy.Access, _ object: Object) throws(Refusal) {
        guard !allows(access, object) else { return }
        throw Refusal(
            .forbidden,
            "Permission denied: \(caller) lacks \(access.rawValue) permission on \(Object.accessKind.rawValue) "
                + "\(object.name ?? object.id) with its labels")
    }

    /// Whether an object may be made, or become what it is here.
    ///
    /// - Parameter purpose: what takes the access, if that is not clear from the call.
    /// - Throws: `Refusal` that names the labels that the caller may give.
    package func check(
        _ access: AccessPolicy.Access, _ kind: AccessPolicy.Kind, with labels: [String: String]?,
        for purpose: String? = nil
    ) throws(Refusal) {
        guard let policy, !policy.allows(access, kind, labels: labels ?? [:]) else { return }
        let choices = policy.rules.filter { $0.allows(access, kind) }.compactMap {
            $0.labels?.joined(separator: " and ")
        }
        // Without choices, no label would help.
        let object = choices.isEmpty ? kind.rawValue : "a \(kind.rawValue) with these labels"
        let reason = purpose.map { ", which is needed for \($0)" } ?? ""
        let advice = choices.isEmpty ? "" : "; it has access with \(choices.joined(separator: " or "))"
        throw Refusal(
            .forbidden,
            "Permission denied: \(caller) lacks \(access.rawValue) permission on \(object)\(reason)\(advice)")
    }

    /// Whether the caller has the access to the object.
    package func allows<Object: LabelledObject>(_ access: AccessPolicy.Access, _ object: Object) -> Bool {
        policy?.allows(access, Object.accessKind, labels: object.accessLabels(in: snapshot)) ?? true
    }
}

extension Snapshot {
    /// The names of the previews and copies that belong to a stack.
    package func children(of stack: String) -> [String] {
        indexed(StackSettings.self, by: ReleaseIndex.parent, stack).map(\.id)
    }
}
