import Model

extension ManagerStatus {
    /// As Docker words it: `Leader`, `Reachable`, `Unreachable`, followed by its `flaw`.
    var text: String {
        let word = leader == true ? "Leader" : reachability.rawValue.firstUppercased
        return word + (flaw.map { " (\($0))" } ?? "")
    }

    /// Why a manager that answers is of no use to the others.
    var flaw: String? {
        if isOutdated == true { return "older disk" }
        return differs == true ? "state differs" : lag.map { "lags by \($0.of("change"))" }
    }
}

extension Node {
    /// Its part among the managers, also on the way there and away; empty for a worker.
    var managerText: String {
        guard let managerStatus else { return spec.role == .manager ? "Joining" : "" }
        return managerStatus.text + (spec.role == .worker ? " (leaving)" : "")
    }

    /// `leader`, `manager`, `manager (unreachable)` or `worker`.
    var roleText: String {
        guard let managerStatus else { return "worker" }
        if managerStatus.leader == true { return "leader" }
        let note = managerStatus.reachability == .reachable ? nil : managerStatus.reachability.rawValue
        return "manager" + ((managerStatus.flaw ?? note).map { " (\($0))" } ?? "")
    }
}

extension String {
    var firstUppercased: String { prefix(1).uppercased() + dropFirst() }
}
