import Platform

/// The inputs of a staging stack's builds that production may not share. A promotion compares them.
public struct StagingBuilds: Sendable {
    /// What one image was built with: the value of the label `Label.stagingBuild`.
    public struct Record: Codable, Sendable, Equatable {
        /// Slow digests of the values by the names of the variables, because readers of the service see them. Empty for no value.
        var digests: [String: String]
        var readsAll: Bool
        /// Whether the staging file has settings for the build.
        public var isChangedForStaging: Bool

        /// Reads a label; nil for one that is missing or invalid.
        public init?(label: String?) {
            guard let record = try? JSON.decode(Record.self, from: Array((label ?? "").utf8)) else { return nil }
            self = record
        }

        fileprivate init(digests: [String: String], readsAll: Bool, isChangedForStaging: Bool) {
            self.digests = digests
            self.readsAll = readsAll
            self.isChangedForStaging = isChangedForStaging
        }

        /// The names of the build's variables that have another value among these, or only one of the two has; sorted.
        public func differences(from values: [String: String]) -> [String] {
            Set(digests.keys).union(readsAll ? Array(values.keys) : []).filter { name in
                digests[name, default: ""] != StagingBuilds.digest(of: values[name], named: name)
            }.sorted()
        }

        enum CodingKeys: String, CodingKey {
            case digests = "Variables"
            case readsAll = "ReadsAll"
            case isChangedForStaging = "ChangedForStaging"
        }
    }

    /// The variables that the builds read, by their names; nil for one without a value.
    public var variables: [String: String?] = [:]
    /// Whether the builds would also read any other variable of the stack, as a generated Dockerfile may.
    public var readsAll = false
    /// The services whose builds the staging file changes.
    private let changed: Set<String>

    /// - Parameter value: finds a variable.
    public init(of stack: Stack, _ project: Project, value: (String) -> String?) {
        changed = project.stagingBuilds
        let secrets = stack.services.flatMap { ($0.build?.secrets ?? [:]).values }.compactMap { secret in
            if case .variable(let name) = secret { name } else { nil }
        }
        for name in project.buildVariableNames.union(secrets) { variables.updateValue(value(name), forKey: name) }
    }

    /// The labels for the services that have a build, by the names of their images.
    public func labels(in stack: Stack) throws -> [String: String] {
        let digests = Dictionary(variables.map { ($0, Self.digest(of: $1, named: $0)) }) { first, _ in first }
        var labels: [String: String] = [:]
        for service in stack.services {
            for image in service.build?.names ?? [] {
                let users = stack.services.filter { $0.build?.names.contains(image) == true }
                let sources = users.flatMap { stack.buildSources(of: $0.key) }
                let record = Record(
                    digests: digests, readsAll: readsAll, isChangedForStaging: !changed.isDisjoint(with: sources))
                labels[image] = String(decoding: try JSON.encode(record), as: UTF8.self)
            }
        }
        return labels
    }

    private static func digest(of value: String?, named name: String) -> String {
        value.map { Digest.hex(Digest.stretched(Array($0.utf8), salt: Array(name.utf8)).prefix(8)) } ?? ""
    }
}
