import TestSupport
import Testing

@testable import APIClient
@testable import Stacks

@Suite struct ProcfileTests {
    private let text = "# processes\nweb: serve --to a:b # é\n\nworker:\twork \n"

    @Test(arguments: ["\n", "\r\n", "\r"], ["", "\u{FEFF}"]) func lineEndsAndAByteOrderMarkChangeNothing(
        end: String, mark: String
    ) throws {
        let file = try Procfile(Array((mark + text.replacing("\n", with: end)).utf8))
        #expect(
            file.processes == [
                .init(name: "web", command: "serve --to a:b # é"), .init(name: "worker", command: "work"),
            ])
    }

    @Test(
        arguments: [
            (Array("web: a\nserve".utf8), "Procfile:2: a line must be"),
            (Array("web: a\nWeb: b".utf8), "Procfile:2: web is named twice"),
            ([0xFF, 0xFE, 0x77, 0], "UTF-8"), (Array("web: ".utf8) + [0xE9], "UTF-8"),
        ] as [([UInt8], String)])
    func aMistakeIsNamed(bytes: [UInt8], message: String) {
        let failure = #expect(throws: Failure.self) { try Procfile(bytes) }
        #expect(failure?.message.contains(message) == true)
    }

    @Test func damagedFilesAreReadOrRefused() async throws {
        try await Mutator([Array(text.utf8)], spice: [[58], [13], [0xCC, 0x81]], seed: 32).feed { bytes, _ in
            let processes = (try? Procfile(bytes))?.processes
            #expect(processes?.contains { $0.name.isEmpty || $0.command.isEmpty } != true)
            return processes?.isEmpty == false
        }
    }
}
