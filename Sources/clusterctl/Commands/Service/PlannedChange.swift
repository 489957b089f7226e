import APIClient
import HTTP
import Model
import Platform

/// Shows what a change of a service would do. The managers try it on a copy of their state.
enum PlannedChange {
    static let option = Syntax.Option.flag(
        "plan", "Show what would be created, replaced or moved, without changing anything")

    /// - Parameter existing: nil for a service that would be created.
    static func show(_ spec: ServiceSpec, of existing: Service?, in session: Session) async throws {
        let plan = try await session.engine.plan(spec, of: existing, headers: await spec.imageLogin(session))
        let names = try await session.engine.networkNames()
        let changes = try existing.map { try differences(from: $0.spec, to: spec, networks: names) } ?? []
        for line in lines(plan, spec, existing: existing, changes) { session.console.line(line) }
        session.console.warn(of: plan.warnings + [plan.imageWarning].compactMap(\.self))
    }

    /// - Parameter networks: names by ID.
    static func differences(
        from former: ServiceSpec, to spec: ServiceSpec, networks: [String: String]
    ) throws -> [SpecDifference] {
        var (earlier, later) = (former.naming(networks), spec.naming(networks))
        // The managers look up again what a name without a digest means.
        if PinnedImage(later.taskTemplate.containerSpec?.image ?? "").digest == nil {
            earlier.taskTemplate.containerSpec?.image = former.imageText
        }
        if later.mode == nil { later.mode = earlier.mode }
        return try SpecDifference.list(earlier, later)
    }

    static func lines(
        _ plan: ServicePlan, _ spec: ServiceSpec, existing: Service?, _ differences: [SpecDifference]
    ) -> [String] {
        guard let existing else {
            return ["+ service \(spec.name ?? "")  \(StackChangesView.summary(spec))"] + steps(plan)
        }
        guard !differences.isEmpty || plan.steps.contains(where: { $0.action != .stay }) else {
            return ["\(existing.name ?? existing.id) is up to date"]
        }
        return ["~ service \(existing.name ?? existing.id)"] + differences.map { "    \($0.path): \($0.text)" }
            + steps(plan)
    }

    /// A line for each task, in the order in which they change.
    static func steps(_ plan: ServicePlan) -> [String] {
        var lines: [String] = []
        var isPromoted = false
        for step in plan.steps {
            if step.afterPromotion == true, !isPromoted {
                isPromoted = true
                lines.append("  after 'clusterctl service promote':")
            }
            lines.append("  " + Terminal.harmless(text(step)))
        }
        return lines
    }

    private static func text(_ step: ServicePlan.Step) -> String {
        let node = step.node ?? "no node"
        let reason = step.reason.map { ": \($0)" } ?? ""
        switch step.action {
        case .create: return "+ \(step.task)  starts on \(node)\(reason)"
        case .stop: return "- \(step.task)  stops on \(node)\(reason)"
        case .stay: return "  \(step.task)  stays on \(node)"
        case .wait where step.namesWait:
            return "! \(step.task)  is \(step.reason ?? "")"
        case .wait: return "! \(step.task)  waits for a node\(reason)"
        case .replace where step.formerNode == step.node: return "~ \(step.task)  is replaced on \(node)\(reason)"
        case .replace:
            return "~ \(step.task)  is replaced, and moves from \(step.formerNode ?? "no node") to \(node)\(reason)"
        }
    }
}
