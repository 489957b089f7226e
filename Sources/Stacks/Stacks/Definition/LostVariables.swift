package import APIClient
import Compose
import Model
import Platform

/// Finds the variables that a running stack has and a new definition lacks, for example because a CI job has not set them.
struct LostVariables {
    /// The services as they run, and as they would be.
    let running: [ServiceSpec]
    let defined: [ServiceSpec]
    /// The inputs of the running stack and of the definition. Earlier versions and very large projects have none.
    let previous: ProjectInputs?
    let current: ProjectInputs?

    /// The sorted names. A variable that was deleted from the files is not among them.
    var names: [String] {
        let before = previous?.interpolatedValues
        let unset = Set((current?.interpolatedValues ?? [:]).filter(\.value.isEmpty).keys)
        // This also finds a variable that is only a part of a value, such as the password in a URL.
        var lost = unset.filter { before?[$0]?.isEmpty == false }
        let unavailable = unset.union(previous.flatMap { current?.variablesOfMissingFiles(since: $0) } ?? [])
        for spec in defined {
            guard let old = running.first(where: { $0.name == spec.name }) else { continue }
            let new = Self.environment(of: spec)
            for (name, hasValue) in Self.environment(of: old) where hasValue {
                if new[name].map({ !$0 }) ?? unavailable.contains(name) { lost.insert(name) }
            }
        }
        return lost.sorted()
    }

    /// Whether each variable of a service has a value.
    private static func environment(of spec: ServiceSpec) -> [String: Bool] {
        let container = spec.taskTemplate.containerSpec
        let plain = (container?.env ?? []).map { $0.cut(byte: "=") }.map {
            (String($0.before), $0.after?.isEmpty == false)
        }
        let secret = (container?.secrets ?? []).compactMap(\.file?.variable).map { ($0, true) }
        return Dictionary(plain + secret) { $1 }
    }
}

extension EngineClient {
    /// The sorted names of the variables that have a value in the running stack, and would be empty or unset with this definition.
    package func variablesLost(by definition: StackDefinition) async throws -> [String] {
        let running = try await services(inStack: definition.stack.name).map(\.spec)
        guard !running.isEmpty else { return [] }
        var previous: ProjectInputs?
        if let release = try await releases(of: definition.stack.name).basis {
            // If the managers have lost the source, a deployment is the way to restore it.
            do { previous = try await source(of: release)?.inputs } catch let error as EngineError
                where error.isNotFound
            {}
        }
        return LostVariables(
            running: running, defined: definition.stack.services.map(\.spec), previous: previous,
            current: definition.source.inputs
        ).names
    }
}
