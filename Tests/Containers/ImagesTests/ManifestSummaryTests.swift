import DockerAPI
import Testing

@testable import Images

struct ManifestSummaryTests {
    @Test func imageThatRefersToAnotherHasTheTypeOfItsConfiguration() throws {
        let type = "application/vnd.oci.image.config.v1+json"
        let part = #"{"mediaType":"\#(type)","size":2,"digest":"\#(ContentDigest(of: Array("{}".utf8)))"}"#
        let manifest = #"{"schemaVersion":2,"config":\#(part),"layers":[],"subject":\#(part)}"#
        #expect(try ManifestSummary(Array(manifest.utf8), mediaType: nil).artifactType == type)
    }
}
