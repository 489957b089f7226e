import Foundation
import Testing

@testable import clusterctl

/// A look-up of an option that its command does not declare reads as "not given". `Arguments.given` checks computed names.
@Suite struct OptionLookupTests {
    private static let folder = URL(filePath: #filePath).appending(path: "../../../../Sources/clusterctl").standardized

    /// The names that a file looks up, and that none of its commands declares. A file without a command may serve any.
    private static func undeclared(in text: String) -> [String] {
        let types = Set(text.matches(of: #/enum (\w+)\s*:\s*Command\b/#).map { String($0.1) })
        let own = CommandTree.commands.filter { types.contains("\($0)") }
        let declared =
            own.isEmpty
            ? CommandTree.optionNames : Set((own.flatMap { $0.syntax.options } + Syntax.globals).map(\.name))
        let lookup =
            #/\.(?:given|flag|values?|integer|nanoseconds|bytes|nanoCPUs|choice|pairs|invalid)[(\[]\s*"([^"]+)"/#
        // Declarations, such as `.flag("force", ...)`, have no receiver before their dot.
        return text.matches(of: lookup).filter { text[..<$0.range.lowerBound].hasSuffix("rguments") }
            .map { String($0.1) }.filter { !declared.contains($0) }
    }

    @Test func everyOptionThatIsLookedUpIsDeclared() throws {
        let paths = try FileManager.default.subpathsOfDirectory(atPath: Self.folder.path).filter {
            $0.hasSuffix(".swift")
        }
        #expect(paths.count > 100)
        for path in paths {
            let text = try String(contentsOf: Self.folder.appending(path: path), encoding: .utf8)
            #expect(Self.undeclared(in: text) == [], "\(path)")
        }
    }

    @Test func mistypedNamesAndOptionsOfOtherCommandsAreFound() {
        let lookups = #"arguments.flag("force"); arguments.flag("froce"); arguments.value("replicas")"#
        #expect(Self.undeclared(in: lookups) == ["froce"])
        #expect(Self.undeclared(in: "enum VolumeRemove: Command {" + lookups) == ["froce", "replicas"])
    }
}
