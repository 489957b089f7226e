import Model
import Platform
import Testing

@testable import Compose

@Suite struct StackFilesTests {
    @Test(arguments: [true, false]) func aStackKeepsItsWayOfNamingHiddenVariables(sharesDigests: Bool) throws {
        let text =
            "services:\n" + ["a", "b"].map { "  \($0):\n    image: web\n    environment: [KEY=swordfish]\n" }.joined()
        var sources = ProjectSources(
            folder: "/shop", variable: { _ in nil },
            read: { path, _ in path == "/shop/compose.yaml" ? Array(text.utf8) : nil })
        sources.hiddenValues = ["swordfish"]
        sources.sharesDigests = sharesDigests
        let stack = try Stack("shop", of: try Project(.init(files: ["compose.yaml"]), from: sources), from: sources)
        // The digests are from Python's hashlib and hmac.
        let names =
            sharesDigests
            ? ["shop_a-KEY-4648d2438451", "shop_b-KEY-006e786773cb"]
            : ["shop_a-KEY-d0e4abfb1696", "shop_b-KEY-2e4feebbb176"]
        #expect(stack.files.map(\.spec.name) == names)
        #expect(Stack.sharesDigests(secretLabels: stack.files.compactMap(\.spec.labels)) == sharesDigests)
        #expect(Stack.sharesDigests(secretLabels: []))
    }
}
