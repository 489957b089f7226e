import APIClient
import Testing

@testable import Provisioning

@Suite struct SoftwareTests {
    private static let deb = Array("!<arch>\ndebian-binary ".utf8)

    @Test func aHostNeedsAPackageOfItsKindAndArchitecture() throws {
        let debian = HostSurvey(HostSurveyTests.debian)
        let arm = try PackageFile(name: "amd64/martlet_1_arm64.deb", bytes: Self.deb)
        let plain = try PackageFile(name: "martlet.deb", bytes: Self.deb)
        #expect(Software.files([arm]).obstacle(on: debian)?.contains("x86_64") == true)
        #expect(Software.files([arm, plain]).obstacle(on: debian) == nil)
        #expect(Software.files([plain]).obstacle(on: HostSurvey("machine x86_64"))?.contains("archive") == true)
        #expect(
            Software.files([plain]).obstacle(on: HostSurvey(HostSurveyTests.debian + "image 1"))?.contains("--image")
                == true)
        #expect(throws: Failure.self) { try PackageFile(name: "martlet.deb", bytes: Array("<html>".utf8)) }
    }

    @Test(arguments: [
        "", "ftp://a.example", "http://a.example stable main\ndeb x", "http://jane:word@a.example", "http://a/$(x)",
    ])
    func aRepositoryMustBeAPlainURL(url: String) {
        #expect(throws: Failure.self) { try AptRepository(url: url, key: [0x99]) }
    }

    @Test func onlyPublicKeysAreSentToHosts() throws {
        let path = { try AptRepository(url: "https://a.example/apt", key: $0).scriptArguments[1] }
        #expect(try path([0x98, 0x33]).hasSuffix(".gpg"))
        #expect(try path(Array("\u{FEFF}-----BEGIN PGP PUBLIC KEY BLOCK-----\r\n".utf8)).hasSuffix(".asc"))
        #expect(throws: Failure.self) { try path([0x94, 0x58]) }
        #expect(throws: Failure.self) { try path(Array("-----BEGIN PGP PRIVATE KEY BLOCK-----".utf8)) }
    }
}
