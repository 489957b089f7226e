import APIClient
import ControlAPI
import DockerAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// One look for newer images: decides which images are asked about, and stores the findings.
struct ImageLook {
    private let api: ClusterAPI
    private let answers: RegistryAnswers
    private let services: [Service]
    /// The images of these services, and of those that are updated with them.
    private let held: [ClusterImage]

    init(_ api: ClusterAPI, _ answers: RegistryAnswers, at isWanted: (Service) -> Bool) async {
        self.api = api
        self.answers = answers
        let all = api.snapshot.all(Service.self) { !$0.spec.isOneTimeCommand }
        services = all.filter(isWanted)
        held = await api.operations.lookUpImages(named: "", digests: Set(all.compactMap(\.spec.pinnedImage.digest)))
            .byDigest
    }

    /// Looks for builds and versions, chooses the automatic updates, and stores the findings.
    func run() async throws {
        var done: Set<String> = []
        for id in services.map(\.id) where !done.contains(id) {
            guard let service = api.snapshot.get(Service.self, id) else { continue }
            let group = api.snapshot.servicesUpdated(with: service)
            let policy = ImageUpdatePolicy(of: group)
            done.formUnion(group.map(\.id))
            var choice = UpdateChoice(checks: [])
            for member in group where policy != nil || !member.spec.hasFixedImage {
                var check = try await check(member, isAskedFor: false)
                if check.row.wasAsked {
                    do {
                        try await check.findBuild(willDeploy: policy != nil)
                        try await check.findVersions(isRequired: policy?.step != nil)
                    } catch { try check.note(error) }
                }
                choice.checks.append(check)
            }
            if let policy { try await choice.choose(upTo: policy.step) }
            if !choice.checks.isEmpty { try await store(choice.checks.map(\.findings)) }
        }
    }

    /// Looks for new builds of the present tags, and stores nothing. Images of the cluster itself are left out.
    func builds() async throws -> [(service: Service, row: NewerImages)] {
        var all: [(service: Service, row: NewerImages)] = []
        for service in services {
            var check = try await check(service, isAskedFor: true)
            if check.row.wasAsked {
                do { try await check.findBuild(willDeploy: true) } catch { try check.note(error) }
            }
            if check.row.gap != .exempt { all.append((service, check.row)) }
        }
        return all
    }

    /// Prepares the check of a service, or says why there is none.
    ///
    /// - Parameter isAskedFor: whether a user has asked for new builds, so that a service without a digest may get one.
    private func check(_ service: Service, isAskedFor: Bool) async throws -> ImageCheck {
        let (snapshot, image) = (api.snapshot, service.spec.pinnedImage)
        var check = ImageCheck(
            answers: answers, row: NewerImages(of: service.id, image: image.description, at: api.now()))
        check.login = snapshot.registryLogin(of: service.id)
        check.held = held.filter { $0.has(digest: image.digest ?? "") }
        let running = snapshot.taskSet(ofService: service.id).filter { $0.desiredState <= .running }.compactMap(
            \.nodeID)
        let nodes = running.isEmpty ? check.held.flatMap(\.nodes) : running
        let architectures = Set(nodes.compactMap { snapshot.read(Node.self, $0, \.architecture) })
        if !architectures.isEmpty { check.architectures = architectures.sorted() }
        if service.spec.hasFixedImage {
            check.skip(.exempt, "the stack builds the image, or names it by digest")
        } else if snapshot.newerImages(of: service)?.wasAsked != true,
            !check.held.contains(where: { $0.isPulled(as: image.name) })
        {
            try await verifyOrigin(&check, isAskedFor: isAskedFor)
        }
        return check
    }

    /// Skips an image unless it is that of its registry. The name of an image that was built or loaded here may belong to a stranger there.
    private func verifyOrigin(_ check: inout ImageCheck, isAskedFor: Bool) async throws {
        let (image, registry) = (check.image, RegistryName.of(image: check.image.name))
        let named = await api.operations.lookUpImages(named: image.familiarName, digests: []).named
        // No node has pulled the image. If its name belongs to a build, it is that build or a copy of an earlier one.
        let isMade = named.contains {
            $0.isMade(as: image.name) && (!check.held.isEmpty || image.digest.map($0.has) != false)
        }
        let isOfRegistry = check.held.flatMap(\.origins).contains { RegistryName.of(image: $0) == registry }
        if isMade || !check.held.isEmpty && !isOfRegistry {
            return check.skip(.exempt, "the image was built, loaded or pushed in the cluster")
        }
        guard let digest = image.digest else {
            if !isAskedFor {
                check.skip(.unknownOrigin, "the service has no digest. 'clusterctl stack upgrade' gives it one")
            }
            return
        }
        if check.held.isEmpty, !isAskedFor { return check.skip(.unknownOrigin, "no node that is up has the image") }
        if isOfRegistry, isAskedFor { return }
        // Earlier versions lost the origin of copies, and a node does not pull an image that it has from another repository.
        do { _ = try await answers.digest(of: "\(image.repository)@\(digest)", check.login) } catch {
            try check.note(error)
            check.row.gap = .unknownOrigin
        }
    }

    /// Stores the rows of services that are updated together.
    private func store(_ found: [NewerImages]) async throws {
        try await api.update { transaction in
            let tried = found.flatMap { transaction.get(NewerImages.self, $0.id)?.tried ?? [] }
            let repeated = found.compactMap(\.update).first(where: tried.contains)
            for var row in found where transaction.get(Service.self, row.id) != nil {
                if let former = transaction.get(NewerImages.self, row.id) {
                    row.createdAt = former.createdAt
                    row.version = former.version
                    row.tried = former.tried
                    row.reported = former.reported
                    if row.gap == .readingTags, row.image == former.image { row.tags = former.tags }
                }
                if let repeated {
                    row.update = nil
                    row.obstacle =
                        "\(PinnedImage(repeated).name) was deployed before and rolled back, so it is not tried again"
                }
                try transaction.put(row)
            }
        }
    }
}
