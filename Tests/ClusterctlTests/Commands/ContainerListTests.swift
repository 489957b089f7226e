import Model
import Platform
import Testing

@testable import APIClient
@testable import clusterctl

/// The table of `ps`.
@Suite struct ContainerListTests {
    @Test func aNarrowTableKeepsWholeNames() throws {
        let name = "gitea_gitea.1.3jtfs65bpvgz3jtfs65bpvgza"
        let container = JSONValue.object([
            "Id": .string("0123456789abcdef"), "Names": .array([.string("/" + name)]),
            "Image": .string("gitea/gitea:latest"),
            "Command": .string("/usr/bin/entrypoint"), "Status": .string("Up 2 minutes"),
        ])
        let listing = ContainerList.listing([container], now: Timestamp(seconds: 120), isTruncated: true)
        let narrow = try listing.text(.table, width: 80)
        #expect(narrow.contains(name) && narrow.contains("IMAGE") && !narrow.contains("COMMAND"))
        #expect(narrow.lines.allSatisfy { $0.count <= 80 })
        #expect(try listing.text(.table).contains("COMMAND"))
    }
}
