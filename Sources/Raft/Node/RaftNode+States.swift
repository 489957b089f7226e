internal import Platform

extension RaftNode.Status {
    /// News about the comparison of states.
    enum StateNews {
        case diverged(Divergence)
        case mended
        case differs(NodeID)
        case tied
        case outdated
    }

    /// Takes over what the core knows; what is new in it.
    mutating func noteStates(of driver: RaftDriver) -> [StateNews] {
        var news: [StateNews] = []
        if driver.core.divergence != divergence {
            news.append(driver.core.divergence.map { .diverged($0) } ?? .mended)
            divergence = driver.core.divergence
        }
        if driver.core.differing != differing {
            news += driver.core.differing.filter { !differing.contains($0) }.map { .differs($0) }
            differing = driver.core.differing
        }
        if driver.core.isTied != isTied {
            if driver.core.isTied { news.append(.tied) }
            isTied = driver.core.isTied
        }
        if driver.core.isOutdated != isOutdated {
            news.append(.outdated)
            isOutdated = driver.core.isOutdated
        }
        return news
    }
}

extension RaftNode {
    private static let divergences = Metrics.shared.counter(
        "martlet_raft_state_divergences_total", "How often this member's state was found to differ from the others'.")
    private static let isDiverged = Metrics.shared.gauge(
        "martlet_raft_state_diverged", "1 while this member's state cannot be trusted.")

    /// Loudly: nothing of this should ever happen.
    func tell(_ news: Status.StateNews) {
        switch news {
        case .diverged(let divergence):
            Self.divergences.increment()
            Self.isDiverged.set(1)
            log.error(
                "the state of this member differs from the others, it does not serve requests until the state is replaced",
                ["member": id.description, "state": "\(divergence)"])
        case .mended:
            Self.isDiverged.set(0)
            log.warning("the state of this member was replaced by that of the leader", ["member": id.description])
        case .differs(let member):
            log.error("the state of a member differs from the majority", ["member": member.description])
        case .outdated:
            log.error(
                "the disk of this member is older than what it has acknowledged, it does not vote until it is replaced",
                ["member": id.description])
        case .tied:
            log.error(
                "the states of the members differ and there is no majority, compare backups of all managers",
                ["member": id.description])
        }
    }
}
