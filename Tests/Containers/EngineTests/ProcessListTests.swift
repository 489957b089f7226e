import Testing

@testable import Engine

struct ProcessListTests {
    @Test("the container's lines of ps, threads too; the last column keeps its spaces")
    func lines() throws {
        let table = """
            UID   PID  PPID CMD
            root    1     0 init
            root   12     1 sleep 1 2
            -       -     - -
            www    13    12 sh
            -       -     - -
            broken
            """
        let list = try ProcessList(table, of: [12])
        #expect(list.titles == ["UID", "PID", "PPID", "CMD"])
        #expect(list.processes == [["root", "12", "1", "sleep 1 2"], ["-", "-", "-", "-"]])
    }

    @Test("a table without process IDs is refused", arguments: ["", "CMD\nsh\n", "\n\n"])
    func refused(_ table: String) {
        #expect(throws: EngineError.self) { try ProcessList(table, of: [1]) }
    }
}
