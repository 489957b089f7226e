import Engine
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Volumes

@Suite struct DriverOptionTests {
    @Test(arguments: [
        (["copies": "0"], "the option copies must be a number from 1 to 5, not '0'"),
        (["size": "large"], "the option size must be a size such as 20G, not 'large'"),
        (["failover": "auto"], "failover=auto needs copies=2 or more"),
        (["failover": "auto", "copies": "2", "interval": "5m"], "max-age must be at least 45s more than interval"),
        (["device": "/"], "the driver martlet has no option 'device'"),
    ])
    func wrongOptionOfTheDriverMartletIsNamed(options: [String: String], message: String) {
        #expect(
            #expect(throws: VolumeSettings.Mistake.self) { try VolumeSettings(options) }?.description.hasPrefix(message)
                == true)
    }

    @Test func glusterVolumeMayNameAFolder() throws {
        let source = try GlusterDriver.Source(
            ["servers": "a.test, 192.0.2.2", "volume": "files/shop/uploads"], name: "v")
        #expect(
            source.arguments == [
                "--volfile-server=a.test", "--volfile-server=192.0.2.2", "--volfile-id=files",
                "--subdir-mount=/shop/uploads",
            ])
    }

    @Test func damagedOptionsAreRefusedOrHarmless() async throws {
        let corpus = [
            "servers=a.test,b.test volume=files/shop",
            "copies=2 size=20G interval=10s failover=auto bandwidth=50M max-age=2m",
        ]
        let spice = ["-", "/../", ",", "=", "\n", "9223372036854775807", "1e400", "\0"]
        let readSettings = Atomic(0)
        try await Mutator(corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 31).feed {
            bytes, _ in
            let pairs = String(decoding: bytes, as: UTF8.self).split(byte: " ").map { $0.cut(byte: "=") }
            let options = Dictionary(pairs.map { (String($0.before), String($0.after ?? "")) }) { $1 }
            let settings = VolumeSettings(stored: options)
            #expect((1...5).contains(settings.copies) && settings.size > 0 && settings.interval >= .seconds(1))
            if settings.copies > 1 { readSettings.add(1, ordering: .relaxed) }
            let source = try? GlusterDriver.Source(options, name: "v")
            #expect(source?.arguments.allSatisfy { $0.words.count == 1 && $0.cut(bytes: "/..").after == nil } != false)
            return source != nil
        }
        #expect(readSettings.load(ordering: .relaxed) > 0)
    }
}
