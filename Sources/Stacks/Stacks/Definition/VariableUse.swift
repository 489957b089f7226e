import APIClient
package import Compose
package import Model
import Platform

/// The values of a stack's variables that a definition was made with. Its digests are as confidential as the variables.
package struct VariableUse: Codable, Sendable, Equatable {
    /// Whether the services have a stored variable.
    package enum Status: String, Codable, Sendable {
        case applied
        /// It was set, changed or removed after the deployment.
        case pending
        /// An edit has deployed it, but had to leave out a service that it changes. Only a deployment of the source completes it.
        case withheld
        /// The deployment took another value from its own environment.
        case overridden
        /// Nothing reads it.
        case unused
    }

    /// The names of the variables that the definition reads; sorted.
    private(set) var names: [String] = []
    /// Whether it also reads any other variable, as a project without Compose files does.
    var readsAll = false
    /// The digests of all stored variables, by their names.
    private var digests: [String: String]
    /// See `Status.overridden`; sorted.
    var overridden: [String] = []

    init(of variables: [String: StackSettings.Variable]) { digests = variables.mapValues(Self.digest) }

    mutating func add(_ read: some Sequence<String>) { names = Set(names).union(read).sorted() }

    /// Adds variables that a changed text reads. Those that it had not read before have their current values.
    mutating func add(newlyRead read: Set<String>, from variables: [String: StackSettings.Variable]) {
        take(read.filter { !reads($0) }, from: variables)
        add(read)
    }

    /// The names of the variables that it reads, and that have another value now or none; sorted.
    package func pending(among variables: [String: StackSettings.Variable]) -> [String] {
        Set(digests.keys).union(variables.keys).filter { reads($0) && digests[$0] != variables[$0].map(Self.digest) }
            .sorted()
    }

    /// The status of each stored variable, and of each removed one that the services still have.
    ///
    /// - Parameter received: the names of further variables that services get. See `ReleaseSpec.variableNames`.
    fileprivate func statuses(of variables: [String: StackSettings.Variable], received: [String]) -> [String: Status] {
        var result = variables.mapValues { _ in Status.unused }
        for name in names + received where result[name] != nil { result[name] = .applied }
        for name in overridden where result[name] != nil { result[name] = .overridden }
        for name in pending(among: variables) { result[name] = .pending }
        return result
    }

    /// The names of the variables that have another value in an earlier definition, or none.
    fileprivate func changed(since earlier: VariableUse?) -> Set<String> {
        Set(digests.keys.filter { digests[$0] != earlier?.digests[$0] })
    }

    /// Notes that the definition has the current values of these variables.
    mutating func take(_ taken: some Sequence<String>, from variables: [String: StackSettings.Variable]) {
        for name in taken {
            digests[name] = variables[name].map(Self.digest)
            overridden.removeAll { $0 == name }
        }
    }

    /// Adds the variables of the override. It always has their current values, while the source may have older ones.
    func adding(override read: Set<String>, _ variables: [String: StackSettings.Variable]) -> VariableUse {
        var use = self
        use.take(Set(digests.keys).union(variables.keys).filter { !reads($0) }, from: variables)
        use.add(read)
        return use
    }

    private func reads(_ name: String) -> Bool { readsAll || names.contains(name) }

    /// A secret reaches a service in another form than a plain variable does.
    private static func digest(of variable: StackSettings.Variable) -> String {
        Digest.mark(of: "\(variable.isSecret) \(variable.isHidden) \(variable.value)")
    }

    enum CodingKeys: String, CodingKey {
        case names = "Names"
        case readsAll = "ReadsAll"
        case digests = "Digests"
        case overridden = "Overridden"
    }
}

extension ReleaseSpec {
    /// Compares the stored variables with those of this release; nil if it has not noted them.
    package func statuses(of variables: [String: StackSettings.Variable]) -> [String: VariableUse.Status]? {
        var use = variableUse
        // A template gets further variables through its `.env`.
        if template != nil { use?.readsAll = true }
        return use?.statuses(of: variables, received: variableNames ?? [])
    }
}

extension [StackRelease] {
    /// The names of the variables whose changes have not reached a service, because the releases since then have spared it.
    package func withheldVariables(specOf: (StackRelease) throws -> ReleaseSpec) throws -> Set<String> {
        guard let inForce else { return [] }
        let current = try specOf(inForce)
        guard !current.spared.isEmpty, let use = current.variableUse else { return [] }
        // The releases that were the basis of a later one, the newest first.
        let firstDone = first { $0.state == .done }?.number ?? 0
        let specs = try filter { $0.state == .done || $0.number < firstDone }.reversed().map(specOf)
        let definitions = specs.map(\.definedSpecs)
        var result: Set<String> = []
        for name in current.spared {
            let written = specs.firstIndex { !$0.spared.contains(name) } ?? specs.count - 1
            for index in 0..<written {
                guard var later = definitions[index][name], let earlier = definitions[index + 1][name] else { continue }
                later.keepRecords(of: earlier)
                guard try !SpecDifference.list(earlier, later).isEmpty else { continue }
                let changed = specs[index].variableUse?.changed(since: specs[index + 1].variableUse) ?? []
                result.formUnion(changed.intersection(use.changed(since: specs[written].variableUse)))
            }
        }
        return result
    }
}

extension Omission {
    /// Names variables that an edit could not give to all services; nil for none.
    package init?(withheldVariables names: [String], after release: StackRelease) {
        guard let pending = Omission(pendingVariables: names, of: release.stack) else { return nil }
        self.init(pending.change + ", for a service that only a deployment starts", remedy: release.redeployAdvice)
    }

    /// Names stored variables that the tasks of a stack do not have yet; nil for none.
    package init?(pendingVariables names: [String], of stack: String) {
        guard !names.isEmpty else { return nil }
        self.init(
            "the change of the \(names.count == 1 ? "variable" : "variables") \(names.joined(separator: ", "))",
            remedy: "Run 'clusterctl stack env set \(stack) --apply'")
    }
}
