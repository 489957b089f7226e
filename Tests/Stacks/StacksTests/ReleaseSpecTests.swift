import APIClient
import Compose
import HTTP
import Model
import Platform
import Testing

@testable import Stacks

@Suite struct ReleaseSpecTests {
    /// `Golden/release-LEVEL.json` is a release as managers of that command level store it. Later versions must roll it out and back.
    @Test(arguments: [13]) func aStoredReleaseIsReadWithoutLoss(level: Int) throws {
        let stored = try Files.read(Files.parent(of: #filePath) + "/Golden/release-\(level).json", limit: 1 << 20)
        let spec = try HTTPJSON.decode(ReleaseSpec.self, from: stored)
        try spec.validate(as: "shop")
        let (before, after) = (
            try HTTPJSON.decode(JSONValue.self, from: stored),
            try HTTPJSON.decode(JSONValue.self, from: try JSON.encode(spec))
        )
        #expect(leaves(of: before).subtracting(leaves(of: after)).isEmpty)
    }

    /// Each value with the keys that lead to it. Positions are left out, because some dictionaries are written as unordered arrays.
    private func leaves(of value: JSONValue, at path: String = "") -> Set<String> {
        switch value {
        case .object(let members): Set(members.flatMap { leaves(of: $1, at: "\(path).\($0)") })
        case .array(let items): Set(items.flatMap { leaves(of: $0, at: path) })
        default: ["\(path)=\(value.pretty)"]
        }
    }
}
