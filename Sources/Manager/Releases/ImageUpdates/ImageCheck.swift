import ControlAPI
import DockerAPI
import Model
import Platform
import Stacks

/// Compares the image of one service with what its registry has.
struct ImageCheck {
    /// Maintained branches are rebuilt on different days, so a higher version may be this much older than the running image.
    private static let ageTolerance: Duration = .seconds(30 * 86_400)

    let answers: RegistryAnswers
    var row: NewerImages
    var login: RegistryCredentials?
    /// The running image on the nodes: one entry for each architecture.
    var held: [ClusterImage] = []
    /// Those of the nodes that run it.
    var architectures = [Architecture.current]
    /// The newer tags, the highest first.
    var successors: [(version: ImageVersion, step: ImageVersion.Step)] = []

    var image: PinnedImage { PinnedImage(row.image) }

    /// Notes why the registry is not asked.
    mutating func skip(_ gap: NewerImages.Gap, _ reason: String) {
        row.gap = gap
        row.problem = "its registry was not queried, because \(reason)"
    }

    /// Notes a registry's problem, and throws any other error.
    mutating func note(_ error: any Error) throws {
        if error is TagLists.StillReading {
            row.gap = .readingTags
            row.problem = "the long list of its tags is still being read"
            return
        }
        guard let problem = error as? RegistryQuestions.Problem else { throw error }
        row.problem = Terminal.harmless(String(problem.message.prefix(Alert.reasonLimit)))
    }

    /// Asks whether the same tag has another image for the architectures in use.
    ///
    /// - Parameter willDeploy: whether it is worth a request that the registry may count as a pull.
    mutating func findBuild(willDeploy: Bool) async throws {
        row.gap = .noAnswer
        let digest = try await answers.digest(of: image.familiarName, login)
        row.gap = nil
        let isRunning = { [image, held] (digest: String) in
            digest == image.digest || held.contains { $0.has(digest: digest) }
        }
        guard !isRunning(digest) else { return }
        let isFromList = held.contains { $0.digest != image.digest }
        if isFromList || willDeploy {
            let newer = PinnedImage(name: image.name, digest: digest)
            guard let variants = try await answers.variants(of: newer, for: architectures, login) else {
                throw RegistryQuestions.Problem(
                    "the current build of its tag \(lackOfVariant)", concernsRegistry: false)
            }
            guard !variants.allSatisfy(isRunning) else { return }
        }
        row.digest = digest
    }

    /// Asks for newer tags. A tag such as `latest` moves by itself, and has none.
    ///
    /// - Parameter isRequired: whether automatic updates are to follow versions.
    mutating func findVersions(isRequired: Bool) async throws {
        guard let version = ImageVersion(tag: image.tag) else {
            if isRequired || image.tag.utf8.contains(where: \.isDigit) {
                row.problem = "the tag '\(image.tag)' cannot be compared with other tags"
            }
            return
        }
        let tags = try await answers.tags(of: image, login)
        successors = ImageVersion.successors(of: image, among: tags)
        if successors.isEmpty, let other = version.higherPlainTag(among: tags) {
            row.problem = "the tag '\(image.tag)' cannot be compared with '\(other)', and no newer tag has its pattern"
        }
    }

    /// The image of a tag with its digest; nil if it must not replace the running one, with the reason in `row.obstacle`.
    mutating func candidate(_ tag: String) async throws -> PinnedImage? {
        var newer = tag == image.tag ? image : image.with(tag: tag)
        newer.digest = try await answers.digest(of: newer.familiarName, login)
        guard try await answers.variants(of: newer, for: architectures, login) != nil else {
            row.obstacle = "\(newer.name) \(lackOfVariant)"
            return nil
        }
        guard let built = try await answers.creationTime(of: newer, for: architectures, login),
            let running = try await creationTime, running - built > Self.ageTolerance
        else { return newer }
        row.obstacle =
            "\(newer.name) was built \((running - built).components.seconds / 86_400) days before the running image"
        successors.removeAll { $0.version.tag == tag }
        return nil
    }

    /// The row with the highest tag for each step.
    var findings: NewerImages {
        var row = row
        row.tags = Dictionary(successors.map { ($0.step, $0.version.tag) }) { first, _ in first }.sorted {
            $0.key < $1.key
        }.map(\.value)
        return row
    }

    private var lackOfVariant: String { "is not published for \(architectures.joined(separator: " and "))" }

    /// That of the running image, or of the present build of its tag if the registry has deleted it.
    private var creationTime: Timestamp? {
        get async throws {
            for digest in [image.digest, row.digest].compactMap(\.self) {
                let build = PinnedImage(name: image.name, digest: digest)
                if let time = try await answers.creationTime(of: build, for: architectures, login) { return time }
            }
            return nil
        }
    }
}
