import APIClient
import Access
import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// Decides which stack gets a repository of images that no stack has yet.
///
/// A name that others use, or that its registry offers to everybody, stays shared. A build under such a name would replace their image.
struct ImageClaims {
    private enum Limits {
        static let registryTime: Duration = .seconds(4)
        /// The repositories of one stack.
        static let repositories = 1_000
        /// How long a removed stack keeps a name that no node has an image of. That node may only be down.
        static let grace: Duration = .seconds(30 * 86_400)
    }

    let api: ClusterAPI
    let view: AccessView

    /// The rows for the images that a release builds, and that are free.
    func ofRelease(_ spec: ReleaseSpec) async -> [ImageOwner] {
        let built = spec.stack.services.filter { $0.spec.labels?[Label.built.name] != nil }
        var rows: [ImageOwner] = []
        for repository in Set(built.map(\.spec.pinnedImage.repository))
        where !view.snapshot.has(ImageOwner.self, repository) {
            // Whoever may replace all images may also give one away.
            let isTrusted = view.imageStacks == nil && view.policy?.allows(.write, .image) != false
            guard await obstacle(to: repository, for: spec.stack.name, mayExist: isTrusted) == nil else { continue }
            rows.append(ImageOwner(of: repository, stack: spec.stack.name, at: api.now()))
        }
        return rows
    }

    /// Carries out a request of a deployer, whose build is about to name these images, or of an administrator.
    func grant(_ request: ImageOwner.Request) async throws {
        let repositories = Set(request.names.map { PinnedImage($0).repository }).sorted()
        var rows: [ImageOwner] = []
        if let stacks = view.imageStacks, request.removed == nil {
            for repository in repositories {
                rows += try await claim(repository, among: stacks, preferring: request.stack)
            }
        } else {
            try view.check(.admin, .image, with: nil)
            guard let stack = request.stack, Stack.isName(stack) else {
                throw Refusal(.invalid, "invalid stack name")
            }
            rows = repositories.map { ImageOwner(of: $0, stack: stack, at: api.now()) }
        }
        let isDeployer = view.imageStacks != nil
        let outdated = rows.isEmpty ? [] : outdated
        try await api.update { transaction in
            for id in outdated { transaction.delete(ImageOwner.self, id) }
            for name in request.removed ?? []
            where transaction.get(ImageOwner.self, PinnedImage(name).repository)?.stack == request.stack {
                transaction.delete(ImageOwner.self, PinnedImage(name).repository)
            }
            for var row in rows {
                let former = transaction.get(ImageOwner.self, row.id)
                guard former == nil || former?.stack == row.stack || !isDeployer else {
                    throw ImageLimit.refusal(of: row.id, to: row.stack, "it belongs to another stack")
                }
                row.version = former?.version ?? row.version
                try transaction.put(row)
            }
        }
    }

    private func claim(_ repository: String, among stacks: [String], preferring preferred: String?) async throws
        -> [ImageOwner]
    {
        let named = stacks.filter { ImageOwner.isNamed(repository, after: $0) }.max { $0.count < $1.count }
        let stack = preferred.flatMap { stacks.contains($0) ? $0 : nil } ?? named ?? stacks[0]
        if let present = view.snapshot.get(ImageOwner.self, repository) {
            guard stacks.contains(present.stack) else {
                throw ImageLimit.refusal(of: repository, to: stack, "it belongs to another stack")
            }
            return []
        }
        if let reason = await obstacle(to: repository, for: stack, mayExist: false) {
            throw ImageLimit.refusal(of: repository, to: stack, reason)
        }
        return [ImageOwner(of: repository, stack: stack, at: api.now())]
    }

    /// - Parameter mayExist: whether the stack may get images that the cluster has already.
    private func obstacle(to repository: String, for stack: String, mayExist: Bool) async -> String? {
        let snapshot = view.snapshot
        guard repository.utf8.count <= 255,
            snapshot.all(ImageOwner.self, where: { $0.stack == stack }).count < Limits.repositories
        else {
            return "the name is too long, or the stack has \(Limits.repositories) names already"
        }
        let family = [stack] + snapshot.children(of: stack)
        let isUsed = snapshot.contains(Service.self) {
            !family.contains($0.spec.stack ?? "") && $0.spec.drillID == nil
                && $0.spec.pinnedImage.repository == repository
        }
        if isUsed { return "a service outside of the stack uses it" }
        let isOwnName = ImageOwner.isNamed(repository, after: stack)
        // `shop-admin-web` is named after `shop-admin` too.
        let rival = snapshot.contains(StackSettings.self) {
            $0.id.count > stack.count && !family.contains($0.id) && ImageOwner.isNamed(repository, after: $0.id)
        }
        if rival { return "it is named after another stack" }
        if let path = repository.after(bytes: "/") {
            return isOwnName || !snapshot.contains(RepositoryManifest.self) { $0.repository == path }
                ? nil : "another user pushed it"
        }
        let images = api.operations.clusterImages(named: nil).filter { Self.repositories(of: $0).contains(repository) }
        if isOwnName { return images.contains { $0.isPulled(as: repository) } ? "it comes from a registry" : nil }
        if !mayExist, !images.isEmpty { return "the cluster has a shared image of that name" }
        guard let registries = api.feature(ReleaseFeature.self).registries else { return nil }
        let tags = try? await withTimeLimit(Limits.registryTime, on: api.clock) {
            try await registries.tags(repository, nil)
        }
        return tags?.isEmpty == false ? "its registry has a public image of that name" : nil
    }

    /// The rows of removed stacks whose images are gone too.
    private var outdated: [String] {
        let (snapshot, now) = (view.snapshot, api.now())
        let orphans = snapshot.all(ImageOwner.self) {
            now - $0.updatedAt > Limits.grace && !snapshot.has(StackSettings.self, $0.stack)
        }
        guard !orphans.isEmpty else { return [] }
        let held = Set(api.operations.clusterImages(named: nil).flatMap(Self.repositories))
            .union(snapshot.all(RepositoryManifest.self).map { "/" + $0.repository })
        return orphans.map(\.id).filter { !held.contains($0) }
    }

    private static func repositories(of image: ClusterImage) -> [String] {
        (image.names + image.origins).map { PinnedImage($0).repository }
    }
}
