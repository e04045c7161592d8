(<ONIXmessage release="3.1"><product><a002>03</a002>
 <productidentifier><b221>03</b221><b244>9780140447576</b244></productidentifier>
 <descriptivedetail>
  <titledetail><b202>01</b202><titleelement><x409>01</x409><b030>The</b030><b031>Communist Manifesto</b031></titleelement></titledetail>
  <contributor><b035>A01</b035><b036>Karl Marx</b036></contributor>
  <contributor><b035>A01</b035><b039>Friedrich</b039><b040>Engels</b040></contributor>
  <subject><x425/><b067>93</b067><b070>Politics</b070></subject></descriptivedetail>
 <collateraldetail><textcontent><x426>03</x426><d104><![CDATA[<p>A short text</p><p>1 &lt; 2</p>]]></d104></textcontent>
  <supportingresource><x436>01</x436><resourceversion><x435>https://a.example/m.jpg</x435></resourceversion></supportingresource>
 </collateraldetail>
 <publishingdetail><imprint><b079>Penguin</b079></imprint>
  <publishingdate><x448>01</x448><b306 dateformat="01">200206</b306></publishingdate></publishingdetail>
 <productsupply><supplydetail><price><x462>02</x462><j151>5.99</j151><j152>EUR</j152></price></supplydetail></productsupply>
</product></ONIXmessage>