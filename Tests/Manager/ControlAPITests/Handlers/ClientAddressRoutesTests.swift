import HTTP
import Model
import Platform
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport

@Suite struct ClientAddressRoutesTests {
    @Test func theSettingIsStoredAndShown() async throws {
        try await TestAPI.run { api in
            let path: String = "/cluster/network/client-address"
            for isOn in [true, false] {
                let setting: ClientAddressSetting = ClientAddressSetting(isOn: isOn)
                let body: String = String(decoding: try JSON.encode(setting), as: UTF8.self)
                #expect(try await api.call(.post, path, body).status == 200)
                #expect(try await api.get(path).decode(ClientAddressSetting.self) == setting)
            }
        }
    }
}
