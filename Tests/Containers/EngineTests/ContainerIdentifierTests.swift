import Engine
import Testing

struct ContainerIdentifierTests {
    /// Without the rule, one of 280 would.
    @Test func noContainerGetsANumberAsItsHostName() {
        let ids = (0..<3_000).map { _ in ContainerIdentifier.random() }
        #expect(ids.allSatisfy { $0.utf8.count == 64 && $0.prefix(12).contains { $0.isLetter } })
    }
}
