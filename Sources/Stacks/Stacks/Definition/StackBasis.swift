package import APIClient
import Compose
package import Model

/// What the next release of a stack starts from: the definition in force, and the releases that have failed halfway since.
///
/// Clients and the leader derive it from the stored releases in the same way.
package struct StackBasis: Sendable {
    /// All releases of the stack, the oldest first.
    package let releases: [StackRelease]
    /// See `[StackRelease].basis`.
    package let release: StackRelease
    /// The definition in force.
    package let spec: ReleaseSpec
    /// The specs of `[StackRelease].unfinished`, in the same order.
    package let unfinished: [ReleaseSpec]

    /// Returns nil for a stack without releases.
    package init?(_ releases: [StackRelease], specOf: (StackRelease) throws -> ReleaseSpec) rethrows {
        guard let release = releases.basis else { return nil }
        self.releases = releases
        self.release = release
        spec = try specOf(release)
        unfinished = try releases.unfinished.map(specOf)
    }

    /// The names of the services that the unfinished releases were to create or change.
    package var touched: Set<String> { Set(unfinished.flatMap(\.changed)) }

    /// The image that the last unfinished release had for a service, with the `Label.sources` of its build; nil without one.
    package func unfinishedBuild(for name: String) -> (image: PinnedImage, sources: String)? {
        for spec in unfinished.reversed() {
            guard let service = spec.stack.services.first(where: { $0.name == name })?.spec,
                let sources = service.labels?[Label.sources.name]
            else { continue }
            return (spec.images[name].map { PinnedImage($0.name) } ?? service.pinnedImage, sources)
        }
        return nil
    }

    /// The first unfinished release, if `next` keeps a part of what these have deployed or left undone.
    package func incompleteRelease(after next: ReleaseSpec) -> Int? {
        guard next.keepsChanges == true else { return nil }
        let known = spec.definedSpecs
        let remains = unfinished.contains { failed in
            failed.changed.contains { name in
                let image = failed.images[name]
                let hasItsImage =
                    image?.former != nil && image?.former != image?.name && image?.name == next.images[name]?.name
                let isItsService = known[name] == nil && next.images[name] != nil
                return next.spared.contains(name) || next.defined?[name] != nil || hasItsImage || isItsService
            }
        }
        return remains ? releases.unfinished.first?.number : nil
    }
}

extension EngineClient {
    /// The basis of a stack's next release; nil if it has no releases.
    package func basis(of stack: String) async throws -> StackBasis? {
        let releases = try await self.releases(of: stack)
        guard let basis = releases.basis else { return nil }
        var specs = [basis.number: try await spec(of: basis)]
        for release in releases.unfinished where specs[release.number] == nil {
            specs[release.number] = try await spec(of: release)
        }
        return StackBasis(releases) { specs[$0.number] ?? ReleaseSpec(Stack(named: stack), prunes: false) }
    }
}
