import ControlAPI
import Model
import Stacks

/// Chooses the automatic update of services that must stay at one version.
struct UpdateChoice {
    /// Tags whose images are examined for each service. A registry may count each as a pull.
    private static let attempts = 10

    var checks: [ImageCheck]

    /// Sets `update` or `obstacle` in the rows.
    ///
    /// - Parameter step: the largest step to another tag; nil for new builds only.
    mutating func choose(upTo step: ImageVersion.Step?) async throws {
        do {
            if let step {
                guard !checks.contains(where: { $0.row.gap == .readingTags }) else { return }
                if let images = try await newestVersion(upTo: step) { return take(images) }
            }
            take(try await newBuilds())
        } catch {
            for index in checks.indices { try checks[index].note(error) }
        }
    }

    /// The images of the highest version that all repositories have. Nil for one that has that version already.
    private mutating func newestVersion(upTo step: ImageVersion.Step) async throws -> [PinnedImage?]? {
        let offers = checks.map {
            Dictionary(grouping: $0.successors.filter { $0.step <= step }.map(\.version), by: \.numbers)
        }
        let present = ImageVersion(tag: checks[0].image.tag)?.numbers
        var attempts = Self.attempts * checks.count
        for version in Set(offers.flatMap(\.keys)).sorted(by: { $1.lexicographicallyPrecedes($0) }) {
            if version != present, let late = offers.firstIndex(where: { $0[version] == nil }) {
                wait(
                    for:
                        "version \(version.map(String.init).joined(separator: ".")) of \(checks[late].image.repository)"
                )
                continue
            }
            var images = [PinnedImage?](repeating: nil, count: checks.count)
            for index in checks.indices {
                for offer in offers[index][version] ?? [] where images[index] == nil {
                    guard attempts > 0 else {
                        throw RegistryQuestions.Problem(
                            "the \(Self.attempts) highest tags are older images, or for other architectures",
                            concernsRegistry: false)
                    }
                    attempts -= 1
                    images[index] = try await checks[index].candidate(offer.tag)
                }
            }
            if version == present ? images.contains(where: { $0 != nil }) : !images.contains(nil) { return images }
        }
        return nil
    }

    /// The new builds of the present tags. A tag such as `2` or `release` moves to another version, so all images must have moved.
    private mutating func newBuilds() async throws -> [PinnedImage?] {
        var images: [PinnedImage?] = []
        for (index, check) in checks.enumerated() {
            images.append(check.row.digest == nil ? nil : try await checks[index].candidate(check.image.tag))
        }
        let moved = Set(images.compactMap { $0?.familiarName })
        guard !moved.isEmpty, ImageVersion(tag: checks[0].image.tag)?.numbers.count ?? 0 < 3,
            let late = checks.first(where: { !moved.contains($0.image.familiarName) })
        else { return images }
        wait(for: "a new build of \(late.image.name)")
        return []
    }

    private mutating func take(_ images: [PinnedImage?]) {
        for case (let index, let image?) in images.enumerated() {
            checks[index].row.update = image.description
            checks[index].row.obstacle = nil
        }
    }

    private mutating func wait(for missing: String) {
        for index in checks.indices { checks[index].row.obstacle = "the images of one version wait for \(missing)" }
    }
}
