/// The checks of who reaches the stack's host.
extension StepJudge {
    /// Whether the step is a deployment that has to keep a protection which its files lack.
    var keepsProtection: Bool {
        guard case .deploy(let source) = step, isDone, !model.isHalfDeployed, let former = model.inForce?.source else {
            return false
        }
        return source.audience == former.audience && before.audience ?? .everybody < source.audience ?? .everybody
    }

    /// A stranger reaches no more than the definition in force allows, unless somebody has opened the host by hand.
    func checkAudience() -> String? {
        let inForce = model.inForce?.source.audience ?? .everybody
        let present = before.audience ?? inForce
        let widest =
            switch step {
            case .protectByHand(let audience): audience ?? .everybody
            case .deploy where isDone: defined
            case .deploy: max(present, inForce)
            case .restore where model.isHalfDeployed: max(present, inForce)
            case .rollBack: min(present, defined)
            default: present
            }
        guard let audience = after.audience, audience > widest else { return nil }
        return "the host is open to \(audience), but the definition in force allows only \(widest)"
    }

    /// A release that widens or removes a protection asks for a yes, and no other does.
    func checkHazards() -> String? {
        guard step.isRelease, step != .restore, let old = before.audience, let new = after.audience else { return nil }
        let isTold = plan.hazards.contains { $0.contains("\(model.name).test") }
        if new > old { return isTold ? nil : "the host was open to \(old), and is open to \(new) without a yes" }
        let isRemoved = before.isProtected && !after.isProtected
        return isDone && isTold && !isRemoved ? "it warns of \(plan.hazards) in vain" : nil
    }

    /// A protection goes only if somebody takes it out of the files that had it. Then it does go.
    func checkKeptProtection() -> String? {
        guard case .deploy = step, isDone, !model.isHalfDeployed, let old = before.audience, let new = after.audience,
            keepsProtection || old == model.inForce?.source.audience ?? .everybody
        else { return nil }
        let expected = keepsProtection ? old : defined
        return new == expected ? nil : "the host is open to \(new), not to \(expected)"
    }

    /// A deployment or a rollback says when it keeps a stricter protection than its files have.
    func checkNote() -> String? {
        switch step {
        case .deploy where model.way != .template, .rollBack:
            guard isDone, let audience = after.audience, audience < defined, plan.keptProtections.isEmpty else {
                return nil
            }
            return "the host stays closed to all but \(audience), and nothing says so"
        default: return nil
        }
    }

    /// The audience in the files that the step deploys, or returns to.
    private var defined: Audience {
        switch step {
        case .deploy(let source): source.audience ?? .everybody
        case .rollBack(let number): model.worked[number]?.source.audience ?? .everybody
        default: model.inForce?.source.audience ?? .everybody
        }
    }
}
