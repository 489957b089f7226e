import APIClient
import ControlAPI
import DockerAPI
import Model
import Platform
import Stacks
import Store

/// One look for newer images. It sends one request at a time, and each question only once.
struct ImageLook {
    private static let patience: Duration = .seconds(60)

    private let api: ClusterAPI
    private let registries: RegistryQuestions
    /// The answers of the registries, by the image or repository and the login.
    private var answers: [[String]: Result<[String], RegistryQuestions.Problem>] = [:]
    /// The registries that are not asked any more.
    private var silent: [String: RegistryQuestions.Problem] = [:]

    init(_ api: ClusterAPI, _ registries: RegistryQuestions) {
        self.api = api
        self.registries = registries
    }

    /// Looks at the services of a stack, or at all, and stores the findings.
    mutating func run(stack: String?) async throws {
        try await look(at: stack, isAskedFor: false) { [api] service, found in
            try await Self.store(found, of: service, api)
        }
    }

    /// Looks at the services of a stack, and stores nothing.
    mutating func findings(in stack: String) async throws -> [(service: Service, row: NewerImages)] {
        var all: [(service: Service, row: NewerImages)] = []
        try await look(at: stack, isAskedFor: true) { all.append(($0, $1)) }
        return all
    }

    /// - Parameter isAskedFor: whether a user will see the findings before anything is deployed.
    private mutating func look(at stack: String?, isAskedFor: Bool, _ note: (Service, NewerImages) async throws -> Void)
        async throws
    {
        let services = api.snapshot.all(Service.self) { service in
            (stack == nil || service.spec.stack == stack) && service.spec.pinnedImage.digest != nil
                && service.spec.labels?[PinnedImage.builtLabel] == nil && !service.spec.isOneTimeCommand
                && PinnedImage(service.spec.labels?[StackLabel.image] ?? "").digest == nil
        }
        let digests = Set(services.compactMap(\.spec.pinnedImage.digest))
        let held = await api.operations.lookUpImages(named: "", digests: digests).byDigest
        for service in services {
            let image = service.spec.pinnedImage
            let own = held.first { $0.has(digest: image.digest ?? "") }
            // The name of an image that was built or loaded here may belong to a stranger at a registry that nobody uses.
            let wasPulled = api.snapshot.get(NewerImages.self, service.id).map { PinnedImage($0.image) } == image
            // A node that has an image from another repository or node does not pull it again. The digest then shows whose it is.
            let registry = RegistryName.of(image: image.name)
            let isOfRegistry = own?.origins.contains { RegistryName.of(image: $0) == registry } == true
            let isPulled =
                wasPulled || own?.isPulled(as: image.name) == true || isAskedFor && isOfRegistry && own?.namedAt == nil
            if isAskedFor, own == nil, !isPulled {
                var row = NewerImages(of: service.id, image: image.description, at: api.now())
                row.problem = "no node that is up has it, so its registry was not asked"
                try await note(service, row)
            }
            guard isPulled || isOfRegistry && own?.isCopy != true else { continue }
            let found = try await findings(for: service, held: own)
            guard isPulled || found.digest == nil && found.problem == nil else { continue }
            try await note(service, found)
        }
    }

    private static func store(_ found: NewerImages, of service: Service, _ api: ClusterAPI) async throws {
        try await api.update { transaction in
            guard transaction.get(Service.self, service.id) != nil else { return }
            var row = found
            if let former = transaction.get(NewerImages.self, service.id) {
                row.createdAt = former.createdAt
                row.version = former.version
                row.tried = former.tried
                row.reported = former.reported
            }
            if let update = row.update, row.tried.contains(update) {
                row.update = nil
                row.obstacle =
                    "\(PinnedImage(update).name) was deployed before and taken back, so it is not tried again"
            }
            try transaction.put(row)
        }
    }

    private mutating func findings(for service: Service, held: ClusterImage?) async throws -> NewerImages {
        let image = service.spec.pinnedImage
        let login = api.snapshot.registryLogin(of: service.id)
        var row = NewerImages(of: service.id, image: image.description, at: api.now())
        do {
            let digest = try await ask(forTags: false, image, login)[0]
            row.digest = digest == image.digest || held?.has(digest: digest) == true ? nil : digest
            let tags = ImageVersion(tag: image.tag) == nil ? [] : try await ask(forTags: true, image, login)
            let newest = ImageVersion.newest(for: image, among: tags).sorted { $0.key < $1.key }
            row.tags = newest.map(\.value)
            guard let policy = ImageUpdatePolicy(of: api.snapshot.servicesSharingImage(with: service)) else {
                return row
            }
            if let step = policy.step, let tag = newest.last(where: { $0.key <= step })?.value {
                var newer = image.with(tag: tag)
                newer.digest = try await ask(forTags: false, newer, login)[0]
                row.update = newer.description
            } else {
                row.update = row.digest.map { PinnedImage(name: image.name, digest: $0).description }
            }
        } catch let problem as RegistryQuestions.Problem {
            row.problem = Terminal.harmless(String(problem.message.prefix(Alert.reasonLimit)))
        }
        return row
    }

    /// - Returns: the tags of the image's repository, or the digest of its tag.
    private mutating func ask(forTags: Bool, _ image: PinnedImage, _ login: RegistryCredentials?) async throws
        -> [String]
    {
        let (key, registry) = (
            [forTags ? image.repository : image.familiarName, login?.headerValue ?? ""],
            RegistryName.of(image: image.name)
        )
        if let known = answers[key] { return try known.get() }
        if let problem = silent[registry] { throw problem }
        do {
            let answer = try await withTimeLimit(Self.patience, on: api.clock) { [registries] in
                try await forTags
                    ? registries.tags(image.name, login) : [registries.digest(image.name, login)]
            }
            answers[key] = .success(answer)
            return answer
        } catch {
            try Task.checkCancellation()
            let problem =
                error as? RegistryQuestions.Problem ?? .init("\(registry) does not answer", concernsRegistry: true)
            answers[key] = .failure(problem)
            if problem.concernsRegistry { silent[registry] = problem }
            throw problem
        }
    }
}
