import APIClient
import Compose
import Model
import Platform
import Stacks

/// Compares the sources of a stack's builds with those that its images were built from, which `Label.sources`
/// records.
///
/// The record is a label of the service and not of the image. So it replaces no task, returns with a rollback, and
/// every manager has it.
struct BuildRecords {
    private let stack: Stack
    /// The fingerprints of the current sources, by the services' names in the files.
    private var current: [String: Result<String, any Error>] = [:]
    /// The pointers of Git LFS among the sources that have changed.
    private(set) var pointers: [String] = []

    /// Reads the sources. Call it before the builds, so that a file which changes meanwhile counts as changed
    /// afterwards.
    ///
    /// - Parameter stack: with the records of its running services.
    init(of stack: Stack) {
        self.stack = stack
        var read: [(build: StackBuild, result: Result<String, any Error>)] = []
        for (key, build) in stack.orderedBuilds {
            let result =
                read.first { $0.build == build }?.result
                ?? Result { try readSources(of: build) }
            read.append((build, result))
            current[key] = result
        }
    }

    /// Returns their fingerprint.
    private mutating func readSources(of build: StackBuild) throws -> String {
        let (sources, known) = (try BuildSources(build), records(of: build))
        let fingerprint = try sources.fingerprint(among: known)
        if !known.contains(fingerprint) { pointers += sources.pointers }
        return fingerprint
    }

    /// Labels the services that a failed release has not created, if the image that it has built for them is still the newest.
    static func takeFromFailedReleases(for stack: inout Stack, besides present: [ServiceSpec], _ session: Session)
        async throws
    {
        let names = Set(present.compactMap(\.name))
        let absent = stack.services.indices.filter { !names.contains(stack.services[$0].name) }
        guard !absent.isEmpty, stack.services.contains(where: { $0.build != nil }),
            let basis = try await session.engine.basis(of: stack.name)
        else { return }
        for index in absent {
            let service = stack.services[index]
            guard let (image, sources) = basis.unfinishedBuild(for: service.name),
                service.spec.namesImage(among: [image.familiarName])
            else { continue }
            if image.digest != nil, (try? await StackBuilds.isNewest(image, session)) != true { continue }
            stack.services[index].spec.labels?[Label.sources.name] = sources
        }
    }

    /// Labels the services whose images were built.
    ///
    /// - Parameter built: the names of those images.
    func record(_ built: Set<String>, in stack: inout Stack) throws {
        let staged = built.isEmpty ? nil : try self.stack.stagingBuilds?.labels(in: self.stack)
        for (index, service) in stack.services.enumerated() where service.spec.namesImage(among: built) {
            stack.services[index].spec.labels?[Label.sources.name] = try? current[service.key]?.get()
            stack.services[index].spec.labels?[Label.stagingBuild.name] =
                staged?[service.spec.pinnedImage.familiarName]
        }
    }

    /// The builds whose images are not known to be from the current sources, apart from those that are built.
    func outdated(besides built: Set<String>) -> [(build: StackBuild, omission: Omission)] {
        let builds = stack.orderedBuilds.filter { built.isDisjoint(with: $0.build.names) }
        return builds.compactMap { key, build in
            let known = records(of: build)
            let change: String
            switch current[key] {
            case .success(let fingerprint) where known.contains(fingerprint): return nil
            case .success where !known.isEmpty: change = "the sources of the image \(build.image) have changed"
            case .failure(let error):
                change = "the sources of the image \(build.image) may have changed, and cannot be read (\(error))"
            default: change = "the image \(build.image) was built earlier, possibly from other sources"
            }
            return (build, Omission(change, remedy: "Run 'clusterctl stack deploy --build \(stack.name)'"))
        }
    }

    /// The builds whose images are not known to be from the current sources, and those that have such an image as a context.
    var changed: [StackBuild] {
        let stale = outdated(besides: []).map(\.build)
        let keys = Set(stack.orderedBuilds.filter { stale.contains($0.build) }.map(\.key))
        return stack.orderedBuilds.filter { !stack.buildSources(of: $0.key).isDisjoint(with: keys) }.map(\.build)
    }

    /// Several services may use one image. Those that run an older build of it are found by `StackBuilds.leftBehind`.
    private func records(of build: StackBuild) -> [String] {
        stack.services.filter { $0.spec.namesImage(among: Set(build.names)) }.compactMap {
            $0.spec.labels?[Label.sources.name]
        }
    }
}
