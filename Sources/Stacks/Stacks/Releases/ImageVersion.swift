package import Model
import Platform

/// A tag that names a version: `1.4.2`, `v2.1`, `16-alpine`. Tags have the same pattern if only their numbers differ.
package struct ImageVersion {
    /// How far a newer version is from the present one.
    package enum Step: Int, Comparable {
        case patch, minor, major

        package static func < (left: Step, right: Step) -> Bool { left.rawValue < right.rawValue }
    }

    private static let prefixes = ["", "v", "V", "pg", "version-", "version-v", "release-"]

    let tag: String
    private let prefix: [UInt8]
    private let numbers: [Int]
    private let suffix: [UInt8]

    package init?(tag: String) {
        self.tag = tag
        prefix = Array(tag.utf8.prefix { !$0.isDigit })
        let rest = tag.utf8.dropFirst(prefix.count)
        let written = rest.prefix { $0.isDigit || $0 == UInt8(ascii: ".") }
        suffix = Array(rest.dropFirst(written.count))
        let parts = written.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        numbers = parts.compactMap { Int(String(decoding: $0, as: UTF8.self)) }
        // The digits in `alpine3.20` and `sha-1234567` are no version of the program.
        let isPlain = Self.prefixes.contains { prefix.elementsEqual($0.utf8) }
        guard isPlain, numbers.count == parts.count, suffix.first?.isLetter != true else { return nil }
    }

    /// Whether an image's tag keeps it at one major version.
    package static func fixesMajorVersion(_ image: PinnedImage) -> Bool {
        ImageVersion(tag: image.tag).map { $0.numbers.count >= $0.majorLength(image) } ?? false
    }

    /// The highest tag for each step, among those with the pattern of an image's own.
    package static func newest(for image: PinnedImage, among tags: [String]) -> [Step: String] {
        guard let own = ImageVersion(tag: image.tag) else { return [:] }
        var found: [Step: ImageVersion] = [:]
        for other in tags.compactMap(ImageVersion.init) {
            guard let step = own.step(to: other, of: image),
                found[step]?.numbers.lexicographicallyPrecedes(other.numbers) != false
            else { continue }
            found[step] = other
        }
        return found.mapValues(\.tag)
    }

    /// Whether it is a lower version. `16` is not lower than `16.2`, because it stands for the highest of these.
    func precedes(_ other: ImageVersion) -> Bool {
        zip(numbers, other.numbers).first { $0 != $1 }.map { $0 < $1 } ?? false
    }

    /// The numbers that name the major version. Before 1.0, and for some databases, the second one breaks things too.
    private func majorLength(_ image: PinnedImage) -> Int {
        numbers[0] == 0 || DatabaseVersion.hasSeries(image) ? 2 : 1
    }

    private func step(to other: ImageVersion, of image: PinnedImage) -> Step? {
        // A date or a build number is no successor of 16.
        guard other.prefix == prefix, other.suffix == suffix, other.numbers.count == numbers.count,
            numbers.lexicographicallyPrecedes(other.numbers), other.numbers[0] / 20 <= numbers[0]
        else { return nil }
        let same = zip(numbers, other.numbers).prefix { $0 == $1 }.count
        return same < majorLength(image) ? .major : same == 1 ? .minor : .patch
    }
}
