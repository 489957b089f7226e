import APIClient
import ControlAPI
import DockerAPI
import Model
import Platform

/// Asks registries during one look: each question once, and none after a registry has failed or limited the requests.
final class RegistryAnswers {
    typealias Problem = RegistryQuestions.Problem

    /// Reproducible builds have a fixed date in 1970 or 1980. No image is older than Docker, which appeared in 2013.
    private static let earliestBuild = Timestamp(seconds: 1_356_998_400)

    private let registries: RegistryQuestions
    private let clock: any TimeSource
    private let patience: Duration
    private var answers: [[String]: Any] = [:]
    private var silent: [String: Problem] = [:]

    /// - Parameter patience: the time limit of each question.
    init(_ registries: RegistryQuestions, clock: any TimeSource, patience: Duration = RegistryQuestions.timeLimit) {
        self.registries = registries
        self.clock = clock
        self.patience = patience
    }

    func digest(of name: String, _ login: RegistryCredentials?) async throws -> String {
        try await ask(["digest"], name, login) { try await $0.digest(name, login) }
    }

    func tags(of image: PinnedImage, _ login: RegistryCredentials?) async throws -> [String] {
        try await ask(["tags"], image.repository, login) { try await $0.tags(image.repository, login) }
    }

    /// The digests of an image's manifests for these architectures; nil if it lacks one of them.
    func variants(of image: PinnedImage, for architectures: [String], _ login: RegistryCredentials?) async throws
        -> [String]?
    {
        let found = try await ask(["variants"] + architectures, image.description, login) {
            try await $0.variants(image.description, architectures, login)
        }
        guard let found else { return image.digest.map { [$0] } }
        return found.count == architectures.count ? found : nil
    }

    /// When an image was built; nil if it has no real date, or the registry no longer has it.
    func creationTime(of image: PinnedImage, for architectures: [String], _ login: RegistryCredentials?) async throws
        -> Timestamp?
    {
        do {
            guard let digest = try await variants(of: image, for: architectures, login)?.first else { return nil }
            let name = "\(image.repository)@\(digest)"
            let time = try await ask(["time"], name, login) { try await $0.creationTime(name, login) }
            return time.flatMap { $0 < Self.earliestBuild ? nil : $0 }
        } catch let problem as Problem where !problem.concernsRegistry { return nil }
    }

    private func ask<Answer: Sendable>(
        _ topic: [String], _ name: String, _ login: RegistryCredentials?,
        _ question: @escaping @Sendable (RegistryQuestions) async throws -> Answer
    ) async throws -> Answer {
        let (key, registry) = (topic + [name, login?.headerValue ?? ""], RegistryName.of(image: name))
        if let known = answers[key] as? Result<Answer, Problem> { return try known.get() }
        if let problem = silent[registry] { throw problem }
        let result: Result<Answer, Problem>
        do {
            result = .success(
                try await withTimeLimit(patience, on: clock) { [registries] in try await question(registries) })
        } catch let error where !(error is TagLists.StillReading) {
            try Task.checkCancellation()
            let problem = error as? Problem ?? Problem("\(registry) does not respond", concernsRegistry: true)
            // A registry that fails at one long list may well answer for other repositories.
            if problem.concernsRegistry, topic != ["tags"] { silent[registry] = problem }
            result = .failure(problem)
        }
        answers[key] = result
        return try result.get()
    }
}
