package import APIClient
import HTTP
package import Model

extension EngineClient {
    /// The path of a stack's releases.
    package static func releases(of stack: String) -> [String] { ["cluster", "stacks", stack, "releases"] }

    /// The releases of a stack that the caller may see, the oldest first.
    package func releases(of stack: String) async throws -> [StackRelease] {
        try await fetch([StackRelease].self, Self.releases(of: stack))
    }

    /// The same; nil if a manager is too old for releases.
    package func releasesIfKept(of stack: String) async throws -> [StackRelease]? {
        do { return try await releases(of: stack) } catch let error as EngineError where error.isUnknownCall {
            return nil
        }
    }

    /// The settings of a release.
    package func spec(of release: StackRelease) async throws -> ReleaseSpec {
        try await fetch(ReleaseSpec.self, Self.releases(of: release.stack) + ["\(release.number)", "spec"])
    }
}

extension EngineError {
    /// Whether the managers lack the route, or do not all support it. Older ones answer a token with 403 for an unknown route.
    package var isUnknownCall: Bool { [403, 404, 405, 501].contains(status) }
}

extension [StackRelease] {
    /// The newest release that runs or is about to.
    package var current: StackRelease? { last { $0.state == .done || $0.isUnderWay } }
}
