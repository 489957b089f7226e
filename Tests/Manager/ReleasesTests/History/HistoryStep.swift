import Compose
import Model

/// Something that a person does with a stack.
enum HistoryStep: Equatable {
    case deploy(HistorySource)
    /// Sets the image of `web` in the override.
    case editImage(Program)
    /// Sets the variable `LOG` of a service in the override.
    case editLog(service: String, value: Int)
    /// Gives the stack's variable `MODE` to `web`.
    case setVariable(Int)
    /// Stores the variable `BANNER`, which the files read, without a release.
    case storeVariable(Int)
    /// Gives a service an image by hand.
    case repair(service: String, Program)
    case setUserByHand(Int)
    case protectByHand(Audience?)
    case restart
    case rollBack(to: Int)
    /// Removes the stack, and brings it back from a backup that was just made.
    case restore

    /// How a step has ended.
    enum Ending: Equatable {
        case done
        case buildFailed
        case releaseFailed(cause: String)
        case refused(String)
    }

    /// The one setting that it names, if it is an edit or a change by hand.
    var named: (key: String, value: String)? {
        switch self {
        case .editImage(let program): ("web.image", "\(program)")
        case .editLog(let service, let value): ("\(service).LOG", "\(value)")
        case .setVariable(let value): ("web.MODE", "\(value)")
        case .repair(let service, let program): ("\(service).image", "\(program)")
        case .setUserByHand(let value): ("web.user", "\(value)")
        default: nil
        }
    }

    var isEdit: Bool {
        switch self {
        case .editImage, .editLog, .setVariable: true
        default: false
        }
    }

    /// Whether it is carried out by a release.
    var isRelease: Bool {
        switch self {
        case .deploy, .rollBack, .restore: true
        default: isEdit
        }
    }

    /// Its name, without its values.
    var kind: String { String("\(self)".prefix { $0 != "(" }) }

    /// Takes the step, and lets the tasks settle.
    func take(on stack: StackModel, as person: String?, _ users: StackUsers) async throws -> (StackUsers.Plan, Ending) {
        let result: (StackUsers.Plan, Ending)
        do {
            result = (try await call(on: stack.name, by: stack.way, as: person, users), .done)
        } catch let failure as StackUsers.ReleaseFailure {
            result = (failure.plan, .releaseFailed(cause: String(failure.cause.prefix { $0 != "\n" })))
        } catch is StackUsers.BuildFailure {
            result = (.init(), .buildFailed)
        } catch {
            return (.init(), .refused("\(error)"))
        }
        try await users.node?.settle()
        return result
    }

    private func call(on stack: String, by way: StackUsers.Way, as person: String?, _ users: StackUsers) async throws
        -> StackUsers.Plan
    {
        switch self {
        case .deploy(let source):
            let build = StackUsers.Build(digest: source.breaksBuild ? nil : source.migration.digest)
            return try await users.deploy(stack, source.compose(of: stack, by: way), by: way, as: person, build: build)
        case .editImage(let program):
            return try await users.edit(stack, as: person) { try $0.set(["image"], of: "web", to: "app:\(program)") }
        case .editLog(let service, let value):
            return try await users.edit(stack, as: person) {
                try $0.set(["environment", "LOG"], of: service, to: "\(value)")
            }
        case .setVariable(let value): return try await users.set("MODE", to: "\(value)", in: stack, as: person)
        case .storeVariable(let value):
            try await users.store("BANNER", value: "\(value)", in: stack, as: person)
            return .init()
        case .repair(let service, let program):
            return try await users.update("\(stack)_\(service)", as: person) {
                $0.taskTemplate.containerSpec?.image = program.pinned(as: "app:\(program)")
            }
        case .setUserByHand(let value):
            return try await users.update(stack + "_web", as: person) {
                $0.taskTemplate.containerSpec?.user = "\(value)"
            }
        case .protectByHand(let audience):
            var plan = StackUsers.Plan()
            for service in StackView(of: stack, users).routed {
                plan.changes["\(stack)_\(service)"] = try await users.update("\(stack)_\(service)", as: person) {
                    $0.labels?[Audience.label] = audience?.labelValue
                }.changes.values.first
            }
            return plan
        case .restart: return try await users.restart(stack, as: person)
        case .rollBack(let number): return try await users.rollBack(stack, to: number, as: person)
        case .restore:
            try await users.remove(stack, as: person)
            return try await users.restore(stack, as: person)
        }
    }
}
