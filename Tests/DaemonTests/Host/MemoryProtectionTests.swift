import Testing

@testable import Daemon

struct MemoryProtectionTests {
    @Test(arguments: [
        ("r-xp 00000000 fe:00 4711 /usr/sbin/clusterd", "Anonymous:   0 kB", true),
        ("r--p 00000000 fe:00 4711 /opt/my programs/clusterd (deleted)", "Anonymous:   0 kB", true),
        // The loader has relocated these pages.
        ("r--p 00000000 fe:00 4711 /usr/sbin/clusterd", "Anonymous:  40 kB", false),
        // Another thread may write to these at any time.
        ("rw-p 00002000 fe:00 4711 /usr/sbin/clusterd", "Anonymous:   0 kB", false),
        ("r-xp 00000000 00:00 0 [vdso]", "Anonymous:   0 kB", false),
        ("r-xp 00000000 fe:00 4711 /usr/sbin/clusterd", "AnonHugePages:   0 kB", false),
    ])
    func onlyUnchangedReadOnlyPagesOfFilesAreDropped(_ header: String, _ field: String, _ isRestorable: Bool) {
        let mappings = MemoryProtection.mappings(
            in: """
                7f00a000-7f00c000 \(header)
                Rss:   8 kB
                \(field)
                VmFlags: rd ex mr mw me
                7f00c000-7f00d000 rw-p 00000000 00:00 0
                Anonymous:   0 kB
                """)
        #expect(mappings.map(\.start) == [0x7f00_a000, 0x7f00_c000])
        #expect(mappings.map(\.length) == [0x2000, 0x1000])
        #expect(mappings.map(\.isRestorable) == [isRestorable, false])
    }
}
