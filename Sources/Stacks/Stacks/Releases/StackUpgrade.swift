package import Compose

/// The newer builds of a stack's images: the answer to `POST /cluster/stacks/NAME/upgrade/plan`.
package struct StackUpgrade: Codable, Sendable {
    /// The release that takes them, and changes nothing else.
    package var release: ReleaseSpec
    /// Their digests, by the names of the services.
    package var builds: [String: String]
    /// Why the data cannot be saved first; nil if it can, or there is none.
    package var unsaved: String?
    /// A message for each image that its registry has not answered for.
    package var problems: [String] = []

    package init(_ release: ReleaseSpec, builds: [String: String]) {
        self.release = release
        self.builds = builds
    }

    /// The builds and the variables that its release leaves out.
    package func omissions(pendingVariables: [String]) -> [Omission] {
        let stack = release.stack.name
        let skipped = builds.keys.filter(release.spared.contains).sorted().map { name in
            Omission(
                "the newer build for \(name), which is stopped or has the definition of a failed release",
                remedy: "Start or deploy it, and run 'clusterctl stack upgrade \(stack)' again")
        }
        return skipped + [Omission(pendingVariables: pendingVariables, of: stack)].compactMap(\.self)
    }

    enum CodingKeys: String, CodingKey {
        case release = "Release"
        case builds = "Builds"
        case unsaved = "Unsaved"
        case problems = "Problems"
    }
}
