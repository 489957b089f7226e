import APIClient
import Compose
package import Model
import Platform

/// The images of a staging stack that production is to run. Pure.
package struct Promotion {
    /// Begins the reason of its release.
    package static let reason = "promote"

    /// The staging service whose image each production service gets, by the name of the production service.
    private var sources: [String: ServiceSpec] = [:]
    /// For the user: the services that only one of the two stacks has.
    package private(set) var notes: [String] = []

    /// The digests by the names of production's services.
    package var digests: [String: String] { sources.compactMapValues(\.pinnedImage.digest) }

    /// Pairs the services by their names in the Compose files.
    ///
    /// - Parameter skipped: the services that keep their images, as the files name them.
    /// - Throws: `Failure` if a service cannot get the image of its counterpart.
    package init(from staging: [ServiceSpec], to production: [ServiceSpec], skipping skipped: Set<String>) throws {
        let (own, theirs) = (staging.filter { !$0.isOneTimeCommand }, production.filter { !$0.isOneTimeCommand })
        if let unknown = skipped.subtracting(theirs.map(\.nameInStack)).min() {
            throw Failure("production has no service \(unknown)")
        }
        for target in theirs where !skipped.contains(target.nameInStack) {
            guard let source = own.first(where: { $0.nameInStack == target.nameInStack }) else { continue }
            try Self.check(source, fits: target)
            sources[target.name ?? ""] = source
        }
        // A job that staging lacks must not stay at an older build than its server.
        for target in theirs where sources[target.name ?? ""] == nil {
            let twin = theirs.first {
                target.isBuilt && sources[$0.name ?? ""] != nil
                    && $0.pinnedImage.familiarName == target.pinnedImage.familiarName
            }
            if let twin, skipped.contains(target.nameInStack) {
                throw Failure(
                    "\(target.nameInStack) and \(twin.nameInStack) share one build", hint: "Skip both, or neither.")
            }
            sources[target.name ?? ""] = twin.flatMap { sources[$0.name ?? ""] }
            if twin == nil, !skipped.contains(target.nameInStack) {
                notes.append("\(target.name ?? "") keeps its image, because staging has no such service")
            }
        }
        for source in own where !theirs.contains(where: { $0.nameInStack == source.nameInStack }) {
            notes.append("\(source.name ?? "") is not promoted, because production has no such service")
        }
    }

    /// Whether it has an image that the staging stack has built.
    package var hasBuilds: Bool { sources.values.contains(where: \.isBuilt) }

    /// Refuses builds that production would have made differently.
    ///
    /// - Parameters:
    ///   - values: production's variables.
    ///   - ignored: the names of the variables that may differ.
    package func checkBuilds(against values: [String: String], ignoring ignored: Set<String>) throws {
        var checked: Set<String?> = []
        var differing: Set<String> = []
        for source in sources.sorted(by: { $0.key < $1.key }).map(\.value) where source.isBuilt {
            let label = source.labels?[Label.stagingBuild.name]
            guard checked.insert(label).inserted else { continue }
            guard let record = StagingBuilds.Record(label: label) else {
                throw Failure(
                    "it is unknown which variables the image of \(source.name ?? "") was built with",
                    hint: "Run 'clusterctl stack deploy --build \(source.stack ?? "")', and promote again.")
            }
            guard !record.isChangedForStaging else {
                throw Failure(
                    "the staging file changes the build of \(source.nameInStack), so its image is not one for production",
                    hint:
                        "Remove 'build' from \(Project.stagingFiles[0]) and build again, or deploy production from its sources."
                )
            }
            differing.formUnion(record.differences(from: values))
        }
        guard case let names = differing.subtracting(ignored).sorted(), !names.isEmpty else { return }
        throw Failure(
            "the build has used \(names.joined(separator: ", ")), and production has \(names.count == 1 ? "another value" : "other values")",
            hint:
                "Deploy production from its sources, or build with the same values. If the image does not depend on them, add "
                + "--ignore-variable \(names.joined(separator: ",")).")
    }

    /// Gives the images to a release that has production as it runs.
    ///
    /// - Parameter present: the services of production.
    package func apply(to release: inout ReleaseSpec, over present: [Service]) {
        let running = present.byName
        for service in release.stack.services {
            guard let source = sources[service.name], let current = running[service.name]?.spec,
                source.pinnedImage.digest != current.pinnedImage.digest
            else { continue }
            var spec = service.spec
            // A built image keeps production's name. The next build for staging would otherwise move it.
            let name = source.isBuilt ? spec.pinnedImage.name : source.pinnedImage.name
            spec.taskTemplate.containerSpec?.image = name
            for label in [Label.sources.name, Label.stagingBuild.name] {
                spec.labels?[label] = source.labels?[label]
            }
            release.replace(spec)
            let image = PinnedImage(name: spec.pinnedImage.familiarName, digest: source.pinnedImage.digest)
            release.images[service.name] = .init(name: image.description, former: current.pinnedImage.description)
            if current.pinnedImage.digest == nil {
                release.reruns[service.name] = current.taskTemplate.forceUpdate ?? 0
            }
            if !current.isStopped { release.spared.removeAll { $0 == service.name } }
        }
    }

    private static func check(_ source: ServiceSpec, fits target: ServiceSpec) throws {
        let (key, image) = (source.nameInStack, source.pinnedImage)
        let advice = "Use --skip \(key) to leave it as it is."
        guard source.isBuilt == target.isBuilt, source.isBuilt || image.repository == target.pinnedImage.repository
        else {
            throw Failure(
                "\(key) runs \(image.familiarName) in staging, which is no version of \(target.pinnedImage.familiarName) in production",
                hint: advice)
        }
        guard image.digest != nil else {
            throw Failure("the image of \(source.name ?? "") has no digest", hint: advice)
        }
    }
}

extension ServiceSpec {
    /// Whether it runs an image that its stack builds, and not one that was set by hand.
    fileprivate var isBuilt: Bool {
        labels?[Label.built.name] != nil
            && PinnedImage(labels?[Stack.imageLabel] ?? "").familiarName == pinnedImage.familiarName
    }
}
