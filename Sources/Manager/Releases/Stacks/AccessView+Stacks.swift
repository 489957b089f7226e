import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

extension AccessView {
    /// The author has access too: a token with several rules may deploy services that have no label in common.
    func allows(_ access: AccessPolicy.Access, _ release: StackRelease, to request: HTTPRequest) -> Bool {
        allows(access, release) || release.tokenID == request.headers[AccessToken.callerField]
    }

    /// Checks that the caller may change a stack: its settings, and all services of its newest release.
    func checkOwner(of stack: String, _ request: HTTPRequest) throws(Refusal) {
        let (settings, newest) = (snapshot.get(StackSettings.self, stack), snapshot.releases(of: stack).last)
        guard settings.map({ allows(.write, $0) }) == false || newest.map({ allows(.write, $0, to: request) }) == false
        else { return }
        throw Refusal(
            .forbidden,
            "Permission denied: \(caller) lacks write of the services of the stack \(stack) with their labels. "
                + "An administrator can give the stack a team's label with 'clusterctl stack configure \(stack) --label'"
        )
    }
}

/// Any team can configure a name that no stack has yet. It must not get what an administrator later stores or deploys under that name.
extension AccessView {
    /// See `StackSettings.claimant`.
    func claimant(of given: StackSettings, after former: StackSettings) -> String? {
        guard isTeam(for: given) else {
            return given.claimant == "" || given.labels != former.labels ? nil : former.claimant
        }
        return given.labels == former.labels ? former.claimant : String(caller.after(bytes: "token ") ?? caller[...])
    }

    /// Refuses an administrator's secret or first release for a stack that a team has claimed.
    func checkClaim(of settings: StackSettings?) throws(Refusal) {
        guard let settings, let claimant = settings.claimant, !isTeam(for: settings) else { return }
        let options = settings.labels.map { "--label \($0)=\($1)" }.sorted().joined(separator: " ")
        throw Refusal(
            .invalid,
            "the \(claimant.contains(byte: " ") ? "" : "token ")\(claimant) has taken the name \(settings.id), and can read and change the stack's variables. If the stack is "
                + "that team's, confirm it with 'clusterctl stack configure \(settings.id) \(options)'. Otherwise use another name"
        )
    }

    private func isTeam(for settings: StackSettings) -> Bool {
        policy?.team(writing: .service, with: settings.accessLabels(in: snapshot)) != nil
    }
}

extension ClusterAPI {
    /// - Throws: `HTTPError` 501 while a manager is too old for releases. Clients then roll a stack out themselves.
    func requireReleases() async throws {
        guard await operations.commandLevel() < CommandLevel.releases else { return }
        throw HTTPError(
            .notImplemented, "not all managers support releases of stacks yet. Upgrade clusterd on all managers first")
    }
}
