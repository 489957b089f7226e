import Model
import Testing

@testable import Compose

@Suite struct ComposeKeyTests {
    /// The keys below a path that have no row, and of which not all inner keys have one.
    private func unclassified(_ shape: Shape, at path: String) -> [String] {
        if SettingTable.composeKeys[path] != nil { return [] }
        switch shape {
        case .named(let inner, _): return unclassified(inner, at: path)
        case .mapping(let keys, _): return keys.flatMap { unclassified($1, at: path.isEmpty ? $0 : "\(path).\($0)") }
        default: return [path]
        }
    }

    @Test func everyKeyOfAComposeFileHasARowWithItsRights() {
        #expect(unclassified(.project, at: "") == [])
        #expect(unclassified(.mapping(["services": .named(.mapping(["new": .value]))]), at: "") == ["services.new"])
    }
}
