package import Model
import Platform

/// A tag that names a version: `1.4.2`, `v2.1`, `apache-2.3.1`, `16.4-alpine3.20`. Tags have the same pattern if only their numbers
/// differ.
///
/// As in Renovate's `docker` versioning, a tag keeps its variant and the count of its numbers. Unlike there, numbers in the variant
/// are compared too.
package struct ImageVersion {
    /// How far a newer version is from the present one.
    package enum Step: Int, Comparable {
        case patch, minor, major

        package static func < (left: Step, right: Step) -> Bool { left.rawValue < right.rawValue }
    }

    /// A part of a tag between `-` or `_`: `alpine3.20` has the label `alpine` and two numbers.
    private struct Word {
        var label: String
        var numbers: [Int] = []

        init(_ bytes: some Collection<UInt8>) {
            let letters = bytes.prefix { !$0.isDigit }
            let parts = bytes.dropFirst(letters.count).split(
                separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
            let found = parts.compactMap { Int(String(decoding: $0, as: UTF8.self)) }
            label = String(decoding: letters, as: UTF8.self)
            if found.count == parts.count, !ImageVersion.processors.contains(label) {
                numbers = found
            } else {
                label = String(decoding: bytes, as: UTF8.self)
            }
        }
    }

    /// Labels of numbers that count builds or previews of one version.
    private static let counters = ["ls", "r", "rev", "build", "p", "rc", "rc.", "beta", "beta.", "alpha", "alpha."]
    /// Labels whose digits belong to the name of an architecture.
    private static let processors = ["amd", "arm", "armv", "aarch", "i", "x", "riscv"]
    private static let systems = ["alpine", "ubuntu", "debian"]

    package let tag: String
    package let numbers: [Int]
    /// The text before `numbers`.
    private let prefix: String
    private let suffix: [Word]

    package init?(tag: String) {
        let parts = tag.utf8.split(omittingEmptySubsequences: false) { "-_".utf8.contains($0) }
        let words = parts.map { Word($0) }
        guard let place = words.indices.first(where: { Self.isVersion(words[$0], after: words[..<$0].last) }) else {
            return nil
        }
        self.tag = tag
        numbers = words[place].numbers
        prefix = String(decoding: tag.utf8[..<parts[place].startIndex], as: UTF8.self) + words[place].label
        suffix = parts[(place + 1)...].map { part in
            // The IDs of commits have no order.
            let isCommit = part.count >= 7 && part.allSatisfy(\.isLowercaseHexDigit) && !part.allSatisfy(\.isDigit)
            return isCommit ? Word("#".utf8) : Word(part)
        }
    }

    /// The digits in `alpine3.20`, `ubuntu-22.04` and `sha-1234567` are no version of the program.
    private static func isVersion(_ word: Word, after previous: Word?) -> Bool {
        guard !word.numbers.isEmpty else { return false }
        guard let previous else { return ["", "v", "V", "pg"].contains(word.label) }
        let least = ["version", "release"].contains(previous.label) ? 1 : systems.contains(previous.label) ? 3 : 2
        return word.label == "v" || word.label.isEmpty && word.numbers.count >= least
    }

    /// Whether an image's tag keeps it at one major version.
    package static func fixesMajorVersion(_ image: PinnedImage) -> Bool {
        ImageVersion(tag: image.tag).map { $0.numbers.count >= $0.majorLength(image) } ?? false
    }

    /// The newer tags with the pattern of an image's own, the highest first.
    package static func successors(of image: PinnedImage, among tags: [String]) -> [(version: ImageVersion, step: Step)]
    {
        guard let own = ImageVersion(tag: image.tag) else { return [] }
        return own.relatives(among: tags).compactMap { other in own.step(to: other, of: image).map { (other, $0) } }
            .sorted { $1.version.allNumbers.lexicographicallyPrecedes($0.version.allNumbers) }
    }

    /// The highest plain version above this one. If this tag has no successor, its variant is no longer published.
    package func higherPlainTag(among tags: [String]) -> String? {
        let isPreview = suffix.contains { word in ["rc", "beta", "alpha"].contains { word.label.hasPrefix(bytes: $0) } }
        return relatives(among: tags).filter {
            $0.suffix.isEmpty && (precedes($0) || isPreview && $0.numbers == numbers)
        }
        .max { $0.precedes($1) }?.tag
    }

    /// Whether it is a lower version. `16` is not lower than `16.2`, because it stands for the highest of these.
    func precedes(_ other: ImageVersion) -> Bool {
        zip(numbers, other.numbers).first { $0 != $1 }.map { $0 < $1 } ?? false
    }

    private var allNumbers: [Int] { numbers + suffix.flatMap(\.numbers) }

    /// The tags with the same prefix and as many numbers. A date or a build number is no relative of 16.
    private func relatives(among tags: [String]) -> [ImageVersion] {
        tags.filter { $0.after(bytes: prefix)?.utf8.first?.isDigit == true }.compactMap(ImageVersion.init).filter {
            $0.prefix == prefix && $0.numbers.count == numbers.count && $0.numbers[0] / 20 <= numbers[0]
        }
    }

    /// The numbers that name the major version. Before 1.0, and for some databases, the second one breaks things too.
    private func majorLength(_ image: PinnedImage) -> Int {
        numbers[0] == 0 || DatabaseVersion.hasSeries(image) ? 2 : 1
    }

    private func step(to other: ImageVersion, of image: PinnedImage) -> Step? {
        guard suffix.elementsEqual(other.suffix, by: { $0.label == $1.label && $0.numbers.count == $1.numbers.count }),
            allNumbers.lexicographicallyPrecedes(other.allNumbers)
        else { return nil }
        let changed = suffix.indices.filter { !isCounter(at: $0) && suffix[$0].numbers != other.suffix[$0].numbers }
        if changed.contains(where: { other.suffix[$0].numbers.lexicographicallyPrecedes(suffix[$0].numbers) }) {
            return nil
        }
        // The version of a second program, as in `pg16` or `php8.2`, may break data or code.
        if changed.contains(where: { suffix[$0].label != "alpine" }) { return .major }
        guard let place = numbers.indices.first(where: { numbers[$0] != other.numbers[$0] }) else { return .patch }
        return place < majorLength(image) ? .major : place == 1 && !DatabaseVersion.isPostgres(image) ? .minor : .patch
    }

    /// Whether a word of the suffix counts builds, as in `4.0.1-ls10` and `26.0.1-2`.
    private func isCounter(at place: Int) -> Bool {
        let word = suffix[place]
        return word.numbers.count == 1
            && (Self.counters.contains(word.label) || word.label.isEmpty && place == 0 && numbers.count >= 3)
    }
}
