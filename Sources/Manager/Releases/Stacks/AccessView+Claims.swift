import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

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
            "the \(claimant.contains(byte: " ") ? "" : "token ")\(claimant) has taken the name \(settings.id), "
                + "and can read and change the stack's variables. If the stack belongs to that team, confirm it with "
                + "'clusterctl stack configure \(settings.id) \(options)'. Otherwise use another name"
        )
    }

    /// Refuses an administrator's first release of a stack in which a team has put a service before, or has left its variables.
    func checkClaim(ofServicesIn stack: Stack) throws(Refusal) {
        guard let record = snapshot.get(StackSettings.self, stack.name), let team = record.owner?.team,
            !isTeam(for: record),
            !stack.services.contains(where: { team.owns($0.spec.labels) })
        else { return }
        guard !snapshot.services(of: stack.name).isEmpty else {
            guard !record.variables.isEmpty else { return }
            throw Refusal(
                .invalid,
                "the removed stack \(stack.name) has left variables that belong to \(team), and the files lack that label. Use another "
                    + "name, or remove them with 'clusterctl stack rm --variables \(stack.name)'")
        }
        throw Refusal(
            .invalid,
            "the stack \(stack.name) belongs to \(team), and the files lack that label. Use another name, or take the stack over with "
                + "'clusterctl stack configure \(stack.name) --owner administrators'")
    }

    private func isTeam(for settings: StackSettings) -> Bool {
        policy?.team(writing: .service, with: settings.accessLabels(in: snapshot)) != nil
    }
}
