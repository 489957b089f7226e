import Platform
import TestSupport
import Testing

@testable import Model

@Suite struct PortAddressesTests {
    private func read(local: String? = nil, other: String? = nil) -> PortAddresses {
        var spec = ServiceSpec(name: "a", taskTemplate: TaskSpec(containerSpec: nil))
        spec.labels = [Label.localPorts.name: local, Label.portAddresses.name: other].compactMapValues(\.self)
        return PortAddresses(of: spec)
    }

    @Test func portsAreNamedByNumberAndProtocol() {
        let ports = read(local: "5432, 53/udp")
        #expect(ports.isLocal(PortConfig(targetPort: 1, publishedPort: 5432)))
        #expect(ports.isLocal(PortConfig(transport: .udp, targetPort: 1, publishedPort: 53)))
        #expect(ports[PortConfig(targetPort: 1, publishedPort: 53)] == nil)
        #expect(ports[PortConfig(targetPort: 5432)] == nil)
    }

    @Test func aPortIsOpenOnAllRangesThatNameIt() {
        let ports = read(local: "80", other: "10.0.0.5:80, 100.64.1.2/10:80/tcp,10.0.0.6:80/udp")
        let port = PortConfig(targetPort: 1, publishedPort: 80)
        #expect(ports[port]?.map(\.description) == ["10.0.0.5/32", "100.64.0.0/10", "127.0.0.1/32"])
        #expect(!ports.isLocal(port) && ports.mistake == nil)
    }

    @Test func aLabelThatNamesAnUnpublishedPortIsRefusedWhileAnyPortIsOpen() {
        let ports = read(other: "10.0.0.5:8080")
        #expect(ports.mismatch(with: [PortConfig(targetPort: 80, publishedPort: 8080)]) == nil)
        #expect(ports.mismatch(with: [PortConfig(targetPort: 8080, publishedPort: 8085)])?.contains("8080/tcp") == true)
        #expect(ports.mismatch(with: []) == nil)
    }

    @Test(arguments: ["", ",", "0", "65536", "80/x", "80/", "a", "80-90", "80/tcp/udp", "-1"])
    func invalidPortsAreRefused(text: String) {
        #expect(read(local: text).mistake != nil)
        #expect(read(other: "10.0.0.1:" + text).mistake != nil)
    }

    @Test(arguments: ["80", ":80", "10.0.0:80", "10.0.0.0/33:80", "::1:80", "host:80"])
    func invalidAddressesAreRefused(text: String) { #expect(read(other: text).mistake != nil) }

    @Test func aDamagedLabelIsRefusedOrNamesPorts() {
        var random = Seeded(56)
        var accepted = 0
        for _ in 0..<2000 {
            var bytes = Array("10.0.0.5:5432,100.64.0.0/10:9000/udp".utf8)
            bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            let ports = read(other: String(decoding: bytes, as: UTF8.self))
            #expect(ports.mistake != nil || !ports.isEmpty)
            if ports.mistake == nil { accepted += 1 }
        }
        #expect(accepted > 0)
    }
}
