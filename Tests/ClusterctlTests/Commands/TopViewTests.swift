import HTTP
import Model
import Platform
import Testing

@testable import APIClient
@testable import clusterctl

struct TopViewTests {
    private func fetched(_ row: UsageRow) throws -> Fetched<UsageRow> {
        try HTTPJSON.decode(Fetched<UsageRow>.self, from: JSON.encode(row))
    }

    @Test func keysSwitchWhatIsShown() {
        var view = TopView()
        #expect(view.press(UInt8(ascii: "s")) == .redraw && view.subject == .services)
        #expect(view.press(UInt8(ascii: "s")) == .nothing && view.press(UInt8(ascii: "x")) == .nothing)
        #expect(view.press(UInt8(ascii: "m")) == .redraw && view.order == .memory)
        #expect(view.press(UInt8(ascii: "q")) == .end && view.press(3) == .end)
    }

    @Test func usageStandsBesideTheLimit() throws {
        var row = UsageRow(id: "t1", name: "web.1", state: "running", node: "host1")
        (row.nanoCPUs, row.cpuLimit, row.memoryBytes) = (349_000_000, 1_500_000_000, 5 << 20)
        let view = TopView(subject: .tasks)
        let text = try view.listing([try fetched(row), try fetched(UsageRow(id: "t2", name: "web.2", state: "ready"))])
            .text(.table)
        #expect(text.contains("web.1   running   0.34 / 1.5   5MiB") && text.contains("web.2   ready     -"), "\(text)")
    }

    @Test func aScreenIsDrawnOverTheLastOne() {
        let screen = TopView().screen("A\nB\n", columns: 10)
        #expect(screen == "\u{1b}[Hnodes by …\u{1b}[K\r\nA\u{1b}[K\r\nB\u{1b}[K\r\n\u{1b}[J")
    }
}
