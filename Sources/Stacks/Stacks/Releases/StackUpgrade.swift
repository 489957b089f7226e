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

    enum CodingKeys: String, CodingKey {
        case release = "Release"
        case builds = "Builds"
        case unsaved = "Unsaved"
        case problems = "Problems"
    }
}
